package io.reactivelock.command;

import io.reactivelock.testservers.Ports;
import io.reactivelock.testservers.PostgresServer;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@DisplayName("TLS to PostgreSQL")
@Tag("full")
class PostgresTlsTest extends TlsContract {
    private PostgresServer server;

    @Override
    AutoCloseable start() throws Exception {
        Files.writeString(files.file("hba"), """
                hostssl all shop all scram-sha-256 clientcert=verify-ca
                host all postgres all trust
                """);
        server = PostgresServer.start(Map.of(
                "ssl", "on",
                "ssl_cert_file", files.file("server.crt").toString(),
                "ssl_key_file", files.file("server.key").toString(),
                "ssl_ca_file", files.file("ca.crt").toString(),
                "hba_file", files.file("hba").toString()));
        String jdbc = "jdbc:postgresql://127.0.0.1:" + server.port() + "/" + server.database() + "?sslmode=disable";
        try (Connection admin = DriverManager.getConnection(jdbc, server.username(), server.password());
                Statement statement = admin.createStatement()) {
            statement.execute("CREATE USER shop SUPERUSER PASSWORD 'Zx+9^{kQ='");
        }
        runsFenced(url(RIGHT_HOST) + trusting("ca") + client());
        return server;
    }

    @Override
    String url(String host) {
        return "postgresql://shop:Zx+9^{kQ=@" + host + ":" + server.port() + "/" + server.database() + "?";
    }

    @Test
    @DisplayName("prefers TLS as libpq does, and leaves it out on request")
    void prefersTlsByDefault() {
        refuses(url(RIGHT_HOST) + "sslmode=disable", "no encryption");
        connects(url(RIGHT_HOST).replace("shop:Zx+9^{kQ=", "postgres") + "sslmode=disable");
        connects(url(RIGHT_HOST).replace("shop:Zx+9^{kQ=", "postgres"));
    }

    @Test
    @DisplayName("tunnel encrypts from the first byte, and checks a given authority")
    void tunnelModeEncryptsFromTheFirstByte() throws IOException {
        checksTunnel("postgresql", "postgres", server.port(), server.database());
    }

    @Test
    @DisplayName("takes a JDBC URL with several hosts, and libpq's parameters")
    void acceptsAJdbcUrlWithSeveralHosts() {
        connects("jdbc:postgresql://localhost:" + Ports.free() + ",localhost:" + server.port() + "/"
                + server.database() + "/?user=shop&password=Zx+9^{kQ=&target_session_attrs=read-write"
                + "&connect_timeout=60&application_name=job&options=-c%20search_path%3Dpublic" + trusting("ca")
                + "&sslcert=" + files.file("client.crt") + "&sslkey=" + files.file("client.key"));
    }
}
