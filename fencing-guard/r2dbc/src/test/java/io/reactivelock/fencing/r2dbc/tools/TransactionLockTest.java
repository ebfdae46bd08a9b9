package io.reactivelock.fencing.r2dbc.tools;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.fencing.r2dbc.InitializingFactory;
import io.reactivelock.fencing.r2dbc.Outcome;
import io.reactivelock.testservers.PostgresExtension;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

@Tag("full")
class TransactionLockTest extends TransactionLockContract {
    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    TransactionLockTest() {
        super(PostgresToolDatabase.on(POSTGRES.server()));
    }

    @Test
    void aTryOfSeveralInTheCallersTransactionLocksNothing() { // T2
        locks.lock(begin(), name).block(PATIENCE);

        assertThat(locks.tryLock(begin(), name + ":free", name + ":free too", name)
                        .block(PATIENCE))
                .isFalse();
        // The caller's transaction stays open, and holds none of the names.
        assertThat(locks.tryWithLock(List.of(name + ":free", name + ":free too"), it -> Mono.just("worked"))
                        .block(PATIENCE))
                .isEqualTo("worked");
    }

    @Test
    void overridesALongerIdleTimeoutOfTheServer() { // T3
        TransactionLock withLongTimeout = TransactionLock.create(
                new InitializingFactory(database.factory(), "idle_in_transaction_session_timeout", "1d"));
        String idle = "SELECT setting::bigint FROM pg_settings WHERE name = 'idle_in_transaction_session_timeout'";

        assertThat(withLongTimeout
                        .withLock(
                                name,
                                connection -> Database.query(connection, idle).single())
                        .block(PATIENCE))
                .isEqualTo(30_000);
    }

    @Test
    void rejectsALockAboveReadCommitted() { // T1
        for (String isolation : List.of("REPEATABLE READ", "SERIALIZABLE")) {
            Outcome.of(locks.lock(begin(isolation), name))
                    .expectErrorSatisfies(e -> {
                        assertKind(e, Kind.PERMANENT);
                        assertThat(e).hasMessageContaining("READ COMMITTED");
                    })
                    .verify(PATIENCE);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"COMMIT", "ROLLBACK; BEGIN", "COMMIT; BEGIN"})
    void failsWorkThatEndsTheTransaction(String end) { // E5
        insertAccount();

        Outcome.of(locks.withLock(
                        name, it -> Database.run(it, end).then(set(it, 7)).then(Mono.just(1))))
                .expectErrorSatisfies(e -> {
                    assertKind(e, Kind.PERMANENT);
                    assertThat(e).hasMessageContaining("ended the transaction");
                })
                .verify(PATIENCE);
        assertThat(amount()).isZero();
    }

    @Test
    void aSwallowedErrorOfAStatementFailsTheCommit() {
        Outcome.of(locks.withLock(
                        name,
                        it -> Database.run(it, "SELECT 1/0").onErrorComplete().thenReturn("looks done")))
                .expectErrorSatisfies(e -> assertKind(e, Kind.PERMANENT))
                .verify(PATIENCE);
    }

    @Test
    void theKeyOfANameIsTheDocumentedHash() { // T1
        assertThat(AdvisoryLockSql.key("order:\u20ac"))
                .isEqualTo(
                        database.number("SELECT ('x' || left(encode(sha256(convert_to('order:\u20ac', 'UTF8')), 'hex'),"
                                + " 16))::bit(64)::bigint"));
        // Long.MIN_VALUE is a valid key too, although SQL has no bigint literal for it.
        assertThat(new AdvisoryLockSql("lock", List.of(Long.MIN_VALUE, -1L, Long.MAX_VALUE)).trying())
                .satisfies(sql -> database.execute("BEGIN; " + sql + "; COMMIT"));
    }
}
