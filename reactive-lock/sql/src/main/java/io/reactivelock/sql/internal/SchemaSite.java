package io.reactivelock.sql.internal;

import io.reactivelock.sql.internal.pools.KnownPools;
import io.reactivelock.sql.internal.pools.PoolSetUp;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import javax.sql.DataSource;

/**
 * The place where a session would create the library's tables. Spring and Quarkus inspect it first, because that schema
 * has other owners too.
 *
 * @param database identifies the server and the database
 * @param searchPath the quoted schemas in which a PostgreSQL session looks for tables
 * @param user the session's user, quoted for a GRANT
 * @param isEmpty whether the schema has no table, and on PostgreSQL the user owns none elsewhere either
 * @param publications the PostgreSQL publications that would include the table, or an empty string if it exists
 */
public record SchemaSite(
        boolean isMySql, String database, String searchPath, String user, boolean isEmpty, String publications) {

    /**
     * An extension's tables do not count for Flyway either. A publication of a schema is found through pg_depend,
     * because its catalogue is missing before PostgreSQL 15. Debezium has its own publication, and needs no tables.
     */
    private static final String POSTGRES = """
            WITH home AS (SELECT oid AS id FROM pg_catalog.pg_namespace WHERE nspname = pg_catalog.current_schema())
            SELECT pg_catalog.concat(pg_catalog.current_database(), ' ',
                    pg_catalog.date_part('epoch', pg_catalog.pg_postmaster_start_time())::pg_catalog.int8) AS place,
                pg_catalog.array_to_string(ARRAY(SELECT pg_catalog.quote_ident(name)
                    FROM pg_catalog.unnest(pg_catalog.current_schemas(false)) AS name), ',') AS path,
                pg_catalog.quote_ident(current_user) AS grantee,
                (NOT EXISTS (SELECT FROM home, pg_catalog.pg_class AS own WHERE relkind = ANY ('{r,p}')
                    AND (relnamespace = id OR pg_catalog.pg_get_userbyid(relowner) = current_user
                        AND NOT relnamespace::pg_catalog.regnamespace::pg_catalog.text
                            = ANY ('{pg_catalog,information_schema}'))
                    AND NOT EXISTS (SELECT FROM pg_catalog.pg_depend WHERE objid = own.oid AND deptype = 'e'
                        AND classid = own.tableoid)))::pg_catalog.text AS is_empty,
                pg_catalog.array_to_string(ARRAY(SELECT pubname FROM home, pg_catalog.pg_publication AS pub
                    WHERE pg_catalog.to_regclass('%s') IS NULL AND NOT pubname = 'dbz_publication'
                    AND (puballtables OR EXISTS (SELECT FROM pg_catalog.pg_depend AS a, pg_catalog.pg_depend AS b
                        WHERE a.classid = b.classid AND a.objid = b.objid
                        AND a.refclassid = pub.tableoid AND a.refobjid = pub.oid
                        AND b.refclassid = 'pg_catalog.pg_namespace'::pg_catalog.regclass::pg_catalog.oid
                        AND b.refobjid = id))), ', ') AS publications""".replace(" = ", " OPERATOR(pg_catalog.=) ");

    private static final String MYSQL = """
            SELECT CONVERT(CONCAT_WS(' ', @@hostname, @@port, DATABASE()) USING utf8mb4) AS place, '' AS path,
                CONVERT(CONCAT(QUOTE(LEFT(account, CHAR_LENGTH(account) - CHAR_LENGTH(host) - 1)), '@', QUOTE(host))
                    USING utf8mb4) AS grantee,
                IF(EXISTS (SELECT 1 FROM information_schema.tables WHERE table_schema = DATABASE()), 'false', 'true')
                    AS is_empty, '' AS publications
            FROM (SELECT CURRENT_USER() AS account, SUBSTRING_INDEX(CURRENT_USER(), '@', -1) AS host) AS own""";

    private static final int TIMEOUT_SECONDS = 30;

    /**
     * Returns the query whose only row {@link #of(boolean, Function)} reads.
     *
     * @param table the main table of the schema that is to be created
     */
    public static String query(boolean isMySql, String table) {
        return isMySql ? MYSQL : POSTGRES.formatted(table);
    }

    /** Reads a row, whose columns are all strings, by their labels. */
    public static SchemaSite of(boolean isMySql, Function<String, ?> row) {
        Function<String, String> text = row.andThen(String::valueOf);
        return new SchemaSite(
                isMySql,
                text.apply("place"),
                text.apply("path"),
                text.apply("grantee"),
                Boolean.parseBoolean(text.apply("is_empty")),
                text.apply("publications"));
    }

    /** Inspects the place where a pool's new connections start. This method blocks. */
    public static SchemaSite of(DataSource pool, String table) throws SQLException {
        Connection fresh = KnownPools.connectFresh(pool).orElse(null);
        try (Connection connection = fresh != null ? fresh : PoolSetUp.commit(pool, pool.getConnection())) {
            SchemaSite site = of(connection, table);
            if (!connection.getAutoCommit()) {
                connection.commit(); // a rollback could undo the pool's init SQL
            }
            return site;
        }
    }

    static SchemaSite of(Connection connection, String table) throws SQLException {
        boolean isMySql = ProductNames.isMySql(connection.getMetaData().getDatabaseProductName());
        try (Statement statement = connection.createStatement()) {
            statement.setQueryTimeout(TIMEOUT_SECONDS);
            try (ResultSet row = statement.executeQuery(query(isMySql, table))) {
                row.next();
                Map<String, String> columns = new HashMap<>();
                for (int i = 1; i <= row.getMetaData().getColumnCount(); i++) {
                    columns.put(row.getMetaData().getColumnLabel(i), row.getString(i));
                }
                return of(isMySql, columns::get);
            }
        }
    }

    /** Returns why the tables must not be created unasked, and what to do, or empty if they may be. */
    public Optional<String> objection(String table) {
        return publications.isEmpty()
                ? Optional.empty()
                : Optional.of(("The publication %s would include the new tables of %s.sql, and a subscriber that lacks"
                                + " them would stop receiving all changes. Run that script on each subscriber first,"
                                + " and then set reactive-lock.initialize-schema=always")
                        .formatted(publications, table));
    }
}
