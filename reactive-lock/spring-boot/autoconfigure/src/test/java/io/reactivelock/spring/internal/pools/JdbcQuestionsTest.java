package io.reactivelock.spring.internal.pools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.testservers.PostgresServer;
import java.net.SocketTimeoutException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("full")
class JdbcQuestionsTest {
    private static final JdbcQuestions PATIENT = new JdbcQuestions(Duration.ofMinutes(2));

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
            PATIENT.text(blocker, lock);

            assertThatThrownBy(() -> new JdbcQuestions(Duration.ofMillis(50)).text(connection, lock))
                    .hasRootCauseInstanceOf(SocketTimeoutException.class);
            assertThat(PATIENT.wasRejected(connection)).isFalse();
        }
    }

    @Test
    void leavesTheConnectionAsItWasAfterARejection() throws SQLException {
        try (Connection connection = connect()) {
            connection.setAutoCommit(false);

            assertThatThrownBy(() -> PATIENT.text(connection, "SELECT unknown")).isInstanceOf(SQLException.class);

            assertThat(PATIENT.wasRejected(connection)).isTrue();
            assertThat(PATIENT.text(connection, "SELECT 'next'")).isEqualTo("next");
            assertThat(connection.getNetworkTimeout()).isZero();
        }
    }
}
