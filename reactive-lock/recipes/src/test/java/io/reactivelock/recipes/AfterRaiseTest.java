package io.reactivelock.recipes;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.PostgresExtension;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Mono;

/** Work that advances by itself is refused once after a raise. A recipe with a guard acquires again at once. */
@Tag("full")
class AfterRaiseTest {
    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    private static final long FENCE = 4_000_000_000_000_000L;
    private static final LockRequest REQUEST =
            LockRequest.of("report").leaseTime(Duration.ofMinutes(10)).waitTime(PATIENCE);

    private final Database database = Database.create(POSTGRES.server());
    private final R2dbcFencingGuard guard = R2dbcFencingGuard.create(database.factory());
    private final LockClient locks = LockClient.create(InMemoryLockBackend.create());

    @BeforeEach
    void raise() {
        database.execute("SELECT fencing_guard_raise(" + FENCE + ")");
    }

    @AfterEach
    void close() {
        locks.close().block(PATIENCE);
    }

    private Mono<Long> advance(Lease lease) {
        return guard.advance(lease.name(), lease.token())
                .thenReturn(lease.token().value());
    }

    @Test
    void theNextRunOfAJobPassesAlsoIfTheWorkHandlesItsErrors() { // D4
        Mono<Long> run = LockedJob.create(locks, REQUEST, "pod-1")
                .skipIfHeld(lease -> advance(lease).onErrorReturn(StaleTokenException.class, 0L));

        assertThat(run.block(PATIENCE)).isZero();
        assertThat(run.block(PATIENCE)).isGreaterThan(FENCE);
    }

    @Test
    void theNextTermOfAnElectionPasses() { // D4
        List<Long> terms = LeaderElection.create(locks, "pod-1")
                .campaign(REQUEST)
                .concatMap(term -> advance(term)
                        .onErrorResume(
                                StaleTokenException.class,
                                stale -> term.release().thenReturn(0L)))
                .take(2)
                .collectList()
                .block(PATIENCE);

        assertThat(terms)
                .satisfiesExactly(
                        first -> assertThat(first).isZero(),
                        next -> assertThat(next).isGreaterThan(FENCE));
    }

    @Test
    void aMultiLockWithAGuardPassesAtOnceAndChecksAllItsLocks() { // D4
        List<String> names =
                IntStream.range(0, 300).mapToObj(id -> "account:" + id).toList();
        MultiLock accounts = MultiLock.of(names).terms(REQUEST).guard(guard);

        assertThat(accounts.withLocks(locks, held -> guard.write(connection -> Mono.just("written")))
                        .block(PATIENCE))
                .isEqualTo("written");
        assertThat(database.highest("account:0")).isGreaterThan(FENCE);

        Mono<String> overtaken = accounts.withLocks(
                locks,
                held -> guard.advance("account:0", Database.token(2 * FENCE))
                        .then(guard.write(connection -> Mono.just("written"))));
        assertThatThrownBy(() -> overtaken.block(PATIENCE))
                .isInstanceOfSatisfying(
                        StaleTokenException.class,
                        stale -> assertThat(stale.resource()).isEqualTo("account:0"));
    }

    @Test
    void theNextMultiLockPassesWithOtherNames() { // D4
        Function<MultiLock, Mono<Void>> transfer =
                accounts -> accounts.terms(REQUEST).withLocks(locks, held -> guard.advance(held.tokens()));

        assertThatThrownBy(() -> transfer.apply(MultiLock.of("a", "b")).block(PATIENCE))
                .isInstanceOf(StaleTokenException.class);
        transfer.apply(MultiLock.of("c", "d")).block(PATIENCE);

        assertThat(database.highest("d")).isGreaterThan(FENCE);
    }
}
