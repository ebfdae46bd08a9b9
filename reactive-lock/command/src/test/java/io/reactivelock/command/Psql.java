package io.reactivelock.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.testservers.PostgresServer;
import java.io.IOException;
import java.io.OutputStream;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;

/** One login to a database, as an operator uses it. Needs {@code psql}. */
record Psql(String address, String database, String user, String password) {
    static Psql inNewDatabase(PostgresServer server) throws IOException {
        String address = server.host() + ":" + server.port();
        String name = "shop_" + UUID.randomUUID().toString().replace("-", "");
        new Psql(address, server.database(), server.username(), server.password()).run("CREATE DATABASE " + name);
        return new Psql(address, name, server.username(), server.password());
    }

    /** Creates a role without rights, and returns its login. */
    Psql newRole(String name) throws IOException {
        run("CREATE ROLE " + name + " LOGIN PASSWORD 'secret'");
        return new Psql(address, database, name, "secret");
    }

    String url() {
        return "postgresql://" + user + ":" + password + "@" + address + "/" + database;
    }

    ConnectionFactory factory() {
        return ConnectionFactories.get("r2dbc:" + url());
    }

    Connection connect() throws SQLException {
        return DriverManager.getConnection("jdbc:postgresql://" + address + "/" + database, user, password);
    }

    /** Returns the rows and the messages. An error of the server fails with its text. */
    String run(String sql) throws IOException {
        return start(List.of("psql", "-XqAt", "--set=ON_ERROR_STOP=1", url()), sql);
    }

    /** Runs a command line in the root of the repository, with the variable {@code DATABASE_URL}. */
    String shell(String line) throws IOException {
        return start(List.of("sh", "-ec", "cd ../..\n" + line), "");
    }

    private String start(List<String> command, String input) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().put("DATABASE_URL", url());
        builder.environment().put("PGOPTIONS", "-c statement_timeout=2min");
        Process process = builder.start();
        try (OutputStream in = process.getOutputStream()) {
            in.write(input.getBytes(UTF_8));
        }
        String output = new String(process.getInputStream().readAllBytes(), UTF_8).strip();
        assertThat(process.onExit().join().exitValue()).as("%s", output).isZero();
        return output;
    }
}
