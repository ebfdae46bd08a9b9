package io.reactivelock.sql.internal;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;
import reactor.util.Loggers;

/**
 * Installs one of the library's schemas as the user of a migration tool, for an application whose own user may not
 * create tables. It then grants that user access to the library's objects, and to nothing else.
 *
 * @param source the migration tool's connections
 */
public record SchemaOwner(DataSource source) {
    private static final int TIMEOUT_SECONDS = 30;

    /** Both queries select what follows GRANT, for the objects whose names match a regular expression. */
    private static final String POSTGRES_PRIVILEGES = """
            SELECT pg_catalog.concat('SELECT, INSERT, UPDATE, DELETE ON ', oid::pg_catalog.regclass)
            FROM pg_catalog.pg_class WHERE relkind OPERATOR(pg_catalog.=) 'r' AND pg_catalog.pg_table_is_visible(oid)
                AND pg_catalog.textregexeq(relname::pg_catalog.text, '%s')
            UNION ALL SELECT 'EXECUTE ON FUNCTION fencing_guard_clean(interval)'
            WHERE pg_catalog.textregexeq('fencing_guard', '%1$s')""";

    private static final String MYSQL_PRIVILEGES = """
            SELECT CONCAT('SELECT, INSERT, UPDATE, DELETE ON ', table_name) FROM information_schema.tables
            WHERE table_schema = DATABASE() AND table_name REGEXP '%s'
            UNION ALL SELECT CONCAT('EXECUTE ON PROCEDURE ', routine_name) FROM information_schema.routines
            WHERE routine_schema = DATABASE() AND routine_type = 'PROCEDURE' AND routine_name REGEXP '%1$s'""";

    /**
     * Runs the scripts and the grants. This method blocks.
     *
     * @param site where the application's sessions look for the schema
     * @param table the schema's main table, whose name is the prefix of all its objects
     * @return false, having changed nothing, if the tool uses another database or the application's own user
     */
    public boolean install(SchemaSite site, String table, List<String> scripts) throws SQLException {
        try (Connection connection = source.getConnection();
                Statement statement = connection.createStatement()) {
            boolean wasAutoCommit = connection.getAutoCommit();
            connection.setAutoCommit(true);
            try {
                SchemaSite own = SchemaSite.of(connection, table);
                if (!own.database().equals(site.database()) || own.user().equals(site.user())) {
                    return false;
                }
                statement.setEscapeProcessing(false);
                statement.setQueryTimeout(TIMEOUT_SECONDS);
                if (site.isMySql()) {
                    installOnMySql(statement, site, table, scripts);
                } else {
                    installOnPostgres(statement, site, table, scripts);
                }
                return true;
            } finally {
                if (!connection.isClosed()) {
                    connection.setAutoCommit(wasAutoCommit);
                }
            }
        }
    }

    /** In one transaction, the script's advisory lock covers the grants too, which fail if two run at once. */
    private static void installOnPostgres(Statement statement, SchemaSite site, String table, List<String> scripts)
            throws SQLException {
        statement.execute("BEGIN ISOLATION LEVEL READ COMMITTED");
        try {
            statement.execute("SET LOCAL search_path = " + (site.searchPath().isEmpty() ? "''" : site.searchPath()));
            for (String script : scripts) {
                statement.execute(script);
            }
            grant(statement, POSTGRES_PRIVILEGES, site, table);
            statement.execute("COMMIT");
        } catch (SQLException e) {
            if (!statement.getConnection().isClosed()) {
                statement.execute("ROLLBACK");
            }
            throw e;
        }
    }

    private static void installOnMySql(Statement statement, SchemaSite site, String table, List<String> scripts)
            throws SQLException {
        for (String script : scripts) {
            for (String sql : script.replaceAll("(--|#) .*|DELIMITER .*", "").split("(?m)^//$", -1)) {
                if (!sql.isBlank()) {
                    statement.execute(sql);
                }
            }
        }
        try {
            grant(statement, MYSQL_PRIVILEGES, site, table);
        } catch (SQLException e) {
            Loggers.getLogger(SchemaOwner.class)
                    .info(
                            "The migration user cannot grant access to {}, so {} needs it for the whole database: {}",
                            table,
                            site.user(),
                            String.valueOf(e.getMessage()));
        }
    }

    private static void grant(Statement statement, String query, SchemaSite site, String table) throws SQLException {
        List<String> privileges = new ArrayList<>();
        try (ResultSet rows = statement.executeQuery(query.formatted("^" + table + "[a-z0-9_]*$"))) {
            while (rows.next()) {
                privileges.add(rows.getString(1));
            }
        }
        for (String privilege : privileges) {
            statement.execute("GRANT " + privilege + " TO " + site.user());
        }
    }
}
