package io.reactivelock.consumers;

import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.MySqlServer;
import io.reactivelock.testservers.PostgresServer;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.UUID;
import org.junit.jupiter.api.Assumptions;

/** An empty schema, with the values for {@code spring.datasource}. */
record Database(String url, String username, String password) {
    static Database postgres() throws SQLException {
        PostgresServer server = PostgresServer.shared();
        String schema = "shop_" + UUID.randomUUID().toString().replace("-", "");
        String url = "jdbc:postgresql://%s:%d/%s?currentSchema=%s"
                .formatted(server.host(), server.port(), server.database(), schema);
        Database database = new Database(url, server.username(), server.password());
        database.execute("CREATE SCHEMA " + schema);
        return database;
    }

    /** Skips the test and reports the reason if MariaDB is missing. */
    static Database mariaDb() {
        MySqlFlavour.MARIADB.missing().ifPresent(Assumptions::abort);
        MySqlDatabase database = MySqlServer.shared(MySqlFlavour.MARIADB).newDatabase();
        String url =
                "jdbc:mariadb://%s:%d/%s?sslMode=DISABLED".formatted(database.host(), database.port(), database.name());
        return new Database(url, database.username(), database.password());
    }

    /** Runs statements that end with semicolons, and returns the number in the last query's first row. */
    int execute(String script) throws SQLException {
        int number = 0;
        try (Connection connection = DriverManager.getConnection(url, username, password);
                Statement statement = connection.createStatement()) {
            for (String sql : script.strip().split(";", -1)) {
                if (!sql.isEmpty() && statement.execute(sql)) {
                    ResultSet rows = statement.getResultSet();
                    number = rows.next() ? rows.getInt(1) : 0;
                }
            }
        }
        return number;
    }
}
