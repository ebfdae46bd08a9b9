package io.reactivelock.sqlserver;

import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.spi.R2dbcBadGrammarException;
import io.r2dbc.spi.R2dbcDataIntegrityViolationException;
import io.r2dbc.spi.R2dbcException;
import io.r2dbc.spi.R2dbcNonTransientException;
import io.r2dbc.spi.R2dbcNonTransientResourceException;
import io.r2dbc.spi.R2dbcRollbackException;
import io.r2dbc.spi.R2dbcTimeoutException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.sql.internal.SqlServerFailure;
import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Uses the exceptions that r2dbc-mssql creates for each error number. */
class SqlServerErrorsTest {
    @Test
    @DisplayName("A7: each error is classified as transient, permanent or unknown")
    void classifiesErrorsByKind() {
        Map<Throwable, Kind> expected = Map.of(
                new R2dbcRollbackException("deadlock victim", "40001", 1205), Kind.TRANSIENT,
                new R2dbcTimeoutException("lock request time out", "S0051", 1222), Kind.TRANSIENT,
                new R2dbcNonTransientException("read-only database", "S0002", 3906) {}, Kind.TRANSIENT,
                new R2dbcNonTransientResourceException("the server shuts down", "S0001", 6005), Kind.TRANSIENT,
                new R2dbcBadGrammarException("Invalid object name", "S0001", 208, "SELECT"), Kind.PERMANENT,
                new R2dbcDataIntegrityViolationException("Arithmetic overflow", "S0002", 8115), Kind.PERMANENT,
                new R2dbcNonTransientResourceException("Connection closed"), Kind.UNKNOWN,
                new IOException("Connection reset"), Kind.UNKNOWN);
        expected.forEach(
                (failure, kind) -> assertThat(SqlServerErrors.of("a", failure).kind())
                        .as(failure.toString())
                        .isEqualTo(kind));
    }

    @Test
    @DisplayName("A duplicate key from the race for a name's first row is recognised")
    void recognisesADuplicateKey() {
        R2dbcException duplicate = new R2dbcDataIntegrityViolationException("Violation of PRIMARY KEY", "S0001", 2627);
        assertThat(SqlServerFailure.isDuplicateKey(duplicate)).isTrue();
        assertThat(SqlServerFailure.isDuplicateKey(new R2dbcDataIntegrityViolationException("overflow", "S0002", 8115)))
                .isFalse();
    }
}
