package shop;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/** A new PostgreSQL database. Its owner is not a superuser, so privileges and row security apply. */
public final class Database {
    public static final String PASSWORD = "secret";

    static final String HOST = System.getenv("PGHOST");
    static final int PORT = Integer.parseInt(System.getenv("PGPORT"));

    /**
     * Generates a query for each table. It leaves out the library's tables, but only in the default schema, and the
     * columns of Flyway's history that differ in each run. It replaces the ID of a large object with its content.
     */
    private static final String QUERIES = """
            SELECT table_schema || '.' || table_name, format('SELECT ROW(%s)::text FROM %I.%I',
                    string_agg(format(CASE data_type WHEN 'oid' THEN 'lo_get(%I)' ELSE '%I' END, column_name), ', '
                            ORDER BY ordinal_position),
                    table_schema, table_name)
            FROM information_schema.columns
            WHERE table_schema NOT IN ('pg_catalog', 'information_schema')
                AND NOT (table_schema = 'public' AND table_name ~ '^(fencing_guard|reactive_lock)')
                AND NOT (table_name = 'flyway_schema_history' AND column_name ~ '^(installed_(by|on)|execution_time)')
            GROUP BY table_schema, table_name
            """;

    final String name = "shop_" + UUID.randomUUID().toString().replace("-", "");

    Database() {
        administer(System.getenv("PGDATABASE"), createUser(name), "CREATE DATABASE " + name + " OWNER " + name);
    }

    public String owner() {
        return name;
    }

    /** Returns the URL without {@code jdbc:} or {@code r2dbc:}. */
    public String address() {
        return address(name);
    }

    /** Returns a JDBC URL with the owner's credentials. */
    public String url() {
        return "jdbc:" + address() + "?user=" + name + "&password=" + PASSWORD;
    }

    /** Creates a user who has no privileges, and returns the name. */
    public String newUser(String suffix) {
        String user = name + "_" + suffix;
        administer(name, createUser(user));
        return user;
    }

    /** Runs a script as the owner. */
    public void execute(String script) throws SQLException {
        try (Connection connection = DriverManager.getConnection(url());
                Statement statement = connection.createStatement()) {
            statement.execute(script);
        }
    }

    /** Returns the sorted rows of each table, with a placeholder for each UUID. */
    Map<String, String> tables() {
        Map<String, String> tables = new TreeMap<>();
        try (Connection connection = connectAsAdministrator(name);
                ResultSet queries = connection.createStatement().executeQuery(QUERIES)) {
            while (queries.next()) {
                List<String> rows = new ArrayList<>();
                try (ResultSet result = connection.createStatement().executeQuery(queries.getString(2))) {
                    while (result.next()) {
                        rows.add(result.getString(1).replaceAll("\\p{XDigit}{8}-[\\p{XDigit}-]{27}", "UUID"));
                    }
                }
                tables.put(queries.getString(1), rows.stream().sorted().toList().toString());
            }
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
        return tables;
    }

    private static String createUser(String user) {
        return "CREATE USER " + user + " PASSWORD '" + PASSWORD + "'";
    }

    private static void administer(String database, String... commands) {
        try (Connection connection = connectAsAdministrator(database);
                Statement statement = connection.createStatement()) {
            for (String command : commands) {
                statement.execute(command);
            }
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    private static Connection connectAsAdministrator(String database) throws SQLException {
        return DriverManager.getConnection(
                "jdbc:" + address(database), System.getenv("PGUSER"), System.getenv("PGPASSWORD"));
    }

    private static String address(String database) {
        return "postgresql://" + HOST + ":" + PORT + "/" + database;
    }
}
