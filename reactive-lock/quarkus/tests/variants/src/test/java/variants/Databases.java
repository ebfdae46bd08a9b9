package variants;

import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.testservers.PostgresServer;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;

/** Prepares databases before an application starts. */
final class Databases {
    private Databases() {}

    /** Creates a database, runs the scripts in it, and returns its JDBC URL with the owner's credentials. */
    static String create(PostgresServer server, String name, String... scripts) {
        run(url(server, server.database()), "CREATE DATABASE " + name);
        run(url(server, name), scripts);
        return url(server, name);
    }

    static String guardScript() {
        try (InputStream script =
                JdbcFencingGuard.class.getResourceAsStream("/io/reactivelock/fencing/postgresql/fencing_guard.sql")) {
            return new String(script.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String url(PostgresServer server, String name) {
        return "jdbc:postgresql://%s:%d/%s?user=%s&password=%s"
                .formatted(server.host(), server.port(), name, server.username(), server.password());
    }

    private static void run(String url, String... scripts) {
        try (Connection connection = DriverManager.getConnection(url);
                Statement statement = connection.createStatement()) {
            for (String script : scripts) {
                statement.execute(script);
            }
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }
}
