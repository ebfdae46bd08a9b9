package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.Connection;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.internal.FencedLeases;
import io.reactivelock.fencing.internal.LeaseLookup;
import io.reactivelock.fencing.internal.SqlGuard;
import io.reactivelock.fencing.r2dbc.internal.CheckedConnections;
import io.reactivelock.fencing.r2dbc.internal.R2dbcPool;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

/** A migration tool owns the schema and has not run the new script, and the application never verifies it. */
@Tag("nightly")
@DisplayName("E23: each guard enters on the schema of the previous release, also as its first step")
class PreviousSchemaTest extends EntryFixture {
    private final ConnectionPool pool = database.pool(1);
    private final LockClient locks = LockClient.create(InMemoryLockBackend.create());

    @Override
    void install() {
        GuardVersion.SIXTH.start(database);
    }

    @AfterEach
    void close() {
        locks.close().then(pool.disposeLater()).block(PATIENCE);
    }

    @Test
    void beforeTheCommitOfAWriteUnderAnotherLock() {
        CheckedConnections checked = new CheckedConnections(pool, context -> null);
        R2dbcFencingGuard guard = R2dbcFencingGuard.create(pool, PATIENT);

        guard.withLock(
                        locks,
                        request("outer"),
                        outer -> guard.lockAndWrite(
                                        locks, request("inner"), connection -> Database.run(connection, SELL))
                                .then(sell(checked)))
                .block(PATIENCE);

        assertThat(database.number(UNITS)).isEqualTo(98);
    }

    /** The guard for Mutiny has these chains. */
    @Test
    void atTheBeginOfAWriteUnderAnotherLock() {
        FencedLeases<Connection> chains = new FencedLeases<>();
        chains.use();
        SqlGuard<Connection> guard =
                new SqlGuard<>(pool, R2dbcPool.runner(pool, PATIENT), LeaseLookup.IN_CONTEXT, chains);

        locks.withLock(
                        request("outer"),
                        outer -> guard.advance(outer.name(), outer.token())
                                .then(guard.write("a", token(10), null, connection -> Database.run(connection, SELL))))
                .block(PATIENCE);

        assertThat(database.number(UNITS)).isEqualTo(99);
    }

    @Test
    void onASessionThatAnotherGuardHasAsked() {
        CheckedConnections checked = new CheckedConnections(pool, context -> null);
        R2dbcFencingGuard.create(pool, PATIENT).verifySchema().block(PATIENCE);

        R2dbcFencingGuard.create(pool, PATIENT)
                .withLock(locks, request("outer"), lease -> sell(checked))
                .block(PATIENCE);

        assertThat(database.number(UNITS)).isEqualTo(99);
    }

    private Mono<Void> sell(CheckedConnections checked) {
        return Mono.usingWhen(
                checked.create(pool.create()), connection -> Database.run(connection, SELL), Connection::close);
    }

    private static LockRequest request(String name) {
        return LockRequest.of(name).leaseTime(Duration.ofHours(1)).waitTime(PATIENCE);
    }
}
