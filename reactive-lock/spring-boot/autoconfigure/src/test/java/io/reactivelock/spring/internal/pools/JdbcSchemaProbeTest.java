package io.reactivelock.spring.internal.pools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.sql.internal.JdbcSchemaProbe;
import io.reactivelock.testservers.PostgresServer;
import java.lang.reflect.Proxy;
import java.net.SocketTimeoutException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

@Tag("full")
class JdbcSchemaProbeTest {
    private static final JdbcSchemaProbe PATIENT = new JdbcSchemaProbe(Duration.ofMinutes(2));

    private static Connection connect() throws SQLException {
        PostgresServer server = PostgresServer.shared();
        return DriverManager.getConnection(
                "jdbc:postgresql://%s:%d/%s".formatted(server.host(), server.port(), server.database()),
                server.username(),
                server.password());
    }

    @Test
    void endsTheWaitForAReply() throws SQLException {
        try (Connection blocker = connect();
                Connection connection = connect()) {
            String lock = "SELECT pg_advisory_lock(810039)::text";
            PATIENT.queryForString(blocker, lock);

            assertThatThrownBy(() -> new JdbcSchemaProbe(Duration.ofMillis(50)).queryForString(connection, lock))
                    .hasRootCauseInstanceOf(SocketTimeoutException.class);
            assertThat(PATIENT.wasRejected(connection)).isFalse();
        }
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void warnsOfAWrapperThatHidesTheTransaction(CapturedOutput log) throws SQLException {
        try (Connection connection = connect()) {
            connection.setAutoCommit(false);
            Connection hiding = (Connection) Proxy.newProxyInstance(
                    getClass().getClassLoader(), new Class<?>[] {Hiding.class}, (proxy, method, arguments) -> {
                        if (method.getName().equals("unwrap")) {
                            throw new SQLException("this wrapper hides its driver");
                        }
                        return method.invoke(connection, arguments);
                    });

            assertThat(PATIENT.queryForString(hiding, "SELECT 'first'")).isEqualTo("first");
            assertThat(PATIENT.queryForString(hiding, "SELECT 'second'")).isEqualTo("second");
        }

        assertThat(log.getAll()).containsOnlyOnce("hides whether it is in a transaction");
    }

    /** The log warns once for each class, so the wrapper needs a class that no other test uses. */
    private interface Hiding extends Connection {}

    @Test
    void leavesTheConnectionAsItWasAfterARejection() throws SQLException {
        try (Connection connection = connect()) {
            connection.setAutoCommit(false);

            assertThatThrownBy(() -> PATIENT.queryForString(connection, "SELECT unknown"))
                    .isInstanceOf(SQLException.class);

            assertThat(PATIENT.wasRejected(connection)).isTrue();
            assertThat(PATIENT.queryForString(connection, "SELECT 'next'")).isEqualTo("next");
            assertThat(connection.getNetworkTimeout()).isZero();
        }
    }
}
