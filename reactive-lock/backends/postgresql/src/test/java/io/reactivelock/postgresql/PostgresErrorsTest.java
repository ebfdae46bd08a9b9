package io.reactivelock.postgresql;

import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.spi.R2dbcException;
import io.r2dbc.spi.R2dbcNonTransientResourceException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.sql.internal.BackendCall;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A7: checks the kind of failure that each SQLSTATE maps to. */
class PostgresErrorsTest {
    @ParameterizedTest(name = "{0}: {1}")
    @CsvSource({
        "08006, UNKNOWN",
        "57P01, UNKNOWN",
        "40003, UNKNOWN",
        "57P03, TRANSIENT",
        "57P05, TRANSIENT",
        "40001, TRANSIENT",
        "40P01, TRANSIENT",
        "55P03, TRANSIENT",
        "57014, TRANSIENT",
        "25006, TRANSIENT",
        "53300, TRANSIENT",
        "42P01, PERMANENT",
        "42883, PERMANENT",
        "42501, PERMANENT",
        "22003, PERMANENT",
        "RL001, PERMANENT",
        "RL002, PERMANENT"
    })
    void classifiesAStatementErrorBySqlState(String state, Kind kind) {
        assertThat(PostgresErrors.ofStatement("a", answer(state)).kind()).isEqualTo(kind);
    }

    @Test
    @DisplayName("A4: an error that is not from the server has an unknown outcome")
    void classifiesAnyOtherErrorAsUnknown() {
        assertThat(PostgresErrors.ofStatement("a", new IllegalStateException()).kind())
                .isEqualTo(Kind.UNKNOWN);
    }

    @ParameterizedTest(name = "{0}: {1}")
    @CsvSource({"08001, TRANSIENT", "57P03, TRANSIENT", "53300, TRANSIENT", "28P01, PERMANENT", "3D000, PERMANENT"})
    void classifiesAConnectErrorBySqlState(String state, Kind kind) {
        assertThat(PostgresErrors.ofConnecting("a", answer(state)).kind()).isEqualTo(kind);
    }

    @Test
    @DisplayName("a closed backend is a permanent failure")
    void classifiesAClosedBackendAsPermanent() {
        assertThat(PostgresErrors.ofConnecting("a", new RejectedExecutionException())
                        .kind())
                .isEqualTo(Kind.PERMANENT);
    }

    @Test
    @DisplayName("a message gives the reason and a hint, and names a lock only if there is one")
    void messagesGiveTheReasonAndAHint() {
        assertThat(PostgresErrors.ofConnecting("order:42", answer("28P01")))
                .hasMessage("lock 'order:42': cannot connect to PostgreSQL; check the user and the password (words)");
        assertThat(PostgresErrors.ofConnecting(BackendCall.NO_LOCK, answer("08001")))
                .hasMessage("cannot connect to PostgreSQL; check the address and that the server is running (words)");
        assertThat(PostgresErrors.ofStatement("a", new R2dbcNonTransientResourceException("x".repeat(10_000), "42501"))
                        .getMessage())
                .hasSizeLessThan(500);
    }

    private static R2dbcException answer(String state) {
        return new R2dbcNonTransientResourceException("words", state);
    }
}
