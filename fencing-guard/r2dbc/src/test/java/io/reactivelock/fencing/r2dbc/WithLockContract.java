package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.FencingToken;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.testservers.ReplyDelay;
import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** The whole path: acquire, advance, work and release. */
public abstract class WithLockContract<D extends GuardDatabase> extends GuardContract<D> {
    final String name = resource;
    final LockRequest request = LockRequest.of(name).waitTime(PATIENCE).leaseTime(PATIENCE.multipliedBy(5));
    final ForgetfulBackend backend = new ForgetfulBackend(true);
    final LockClient locks = LockClient.create(backend);

    protected WithLockContract(GuardPair<D> pair) {
        super(pair);
    }

    @AfterEach
    void close() {
        await(locks.close());
    }

    @Test
    void givesNoTokenToTwoHolders() { // D3, E3
        FencingToken earlier = Objects.requireNonNull(await(guard.withLock(locks, request, token -> Mono.just(token))));
        backend.counter.set(earlier.value() - 1);

        FencingToken later = Objects.requireNonNull(await(guard.withLock(locks, request, token -> Mono.just(token))));

        assertThat(later.value()).isEqualTo(earlier.value() + 1);
        stale(failure(guard.write(name, earlier, connection -> Mono.empty())));
    }

    @Test
    void losesNoUpdateWhileTheCounterFallsBack() { // D3
        database.execute("INSERT INTO balance VALUES ('" + name + "', 0, 0)");
        AtomicInteger round = new AtomicInteger();

        LockClient eager = LockClient.create(
                backend, LockClientOptions.defaults().backOff(Duration.ofMillis(1), Duration.ofMillis(5)));

        int sales = ReplyDelay.rounds(60, 8);
        await(Flux.range(0, sales)
                .flatMap(
                        i -> guard.withLock(eager, request, token -> {
                            if (round.incrementAndGet() % 7 == 0) {
                                backend.counter.set(0);
                            }
                            return guard.write(name, token, this::addOne);
                        }),
                        4)
                .then());
        await(eager.close());

        assertThat(database.number("SELECT amount FROM balance WHERE resource = '" + name + "'"))
                .isEqualTo(sales);
    }

    @Test
    void givesUpAtTheLimitOfGrants() { // D4
        await(guard.advance(name, Database.token(1_000)));
        ForgetfulBackend stubborn = new ForgetfulBackend(false);
        LockClient client = LockClient.create(stubborn);

        assertStale(guard.withLock(client, request, token -> Mono.just("never")), 1_000);
        assertThat(stubborn.grants).hasValue(FencingGuardOptions.defaults().grants());
        assertThat(stubborn.held).isEmpty();
        await(client.close());
    }

    @Test
    void doesNotRepeatWorkThatBecameStale() { // E1
        assertStale(
                guard.withLock(
                        locks,
                        request,
                        token -> guard.advance(name, Database.token(1_000))
                                .then(guard.write(name, token, connection -> Mono.empty()))),
                1_000);
        assertThat(backend.grants).hasValue(1);
        assertThat(backend.held).isEmpty();
    }

    @Test
    void releasesTheLockAfterAFailedAdvance() { // E13
        FencingToken before = Database.token(1);
        await(guard.advance(name, before));
        backend.counter.set(1);
        checked(name, before);
        GuardSubject hasty = guard.with(SHORT_WAIT);

        assertFails(hasty.withLock(locks, request, token -> Mono.just("never")), Kind.TRANSIENT);
        assertThat(backend.held).isEmpty();
    }

    @Test
    void completesEmptyAfterWorkWithoutAValue() {
        assertThat(guard.withLock(locks, request, token -> Mono.empty()).blockOptional(PATIENCE))
                .isEmpty();
    }

    /** The proxy holds back requests, so that the holder looks paused to the server. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void endsTheTransactionOfAPausedHolderWithItsLease(boolean transactionOfItsOwn) { // E13
        try (TcpProxy proxy = proxy()) {
            GuardSubject pausing = behind(proxy, 2).with(PATIENT.idleInTransactionTimeout(Duration.ofHours(1)));
            Sinks.Empty<Void> paused = Sinks.empty();
            Sinks.Empty<Void> resumed = Sinks.empty();
            Mono<Void> pause = Mono.fromRunnable(() -> {
                        proxy.holdRequests();
                        paused.tryEmitEmpty();
                    })
                    .then(resumed.asMono());
            GuardSession own = begin(pausing, READ_COMMITTED);

            await(pausing.highestToken(name)); // a holder waits for a connection only for the time of its lease
            LockClient stopped = withoutExpiry(backend);
            // the server's timer can fire before the insert
            Function<GuardSession, Mono<Void>> work =
                    it -> insert(it).onErrorComplete().then(pause);
            Disposable holder = pausing.withLock(
                            stopped,
                            request.leaseTime(Duration.ofSeconds(3)),
                            token -> transactionOfItsOwn
                                    ? pausing.check(own, name, token).then(work.apply(own))
                                    : pausing.write(name, token, work))
                    .subscribe(never -> {}, paused::tryEmitError);
            await(paused.asMono());

            await(guard.advance(name, Database.token(1_000)));
            holder.dispose();
            proxy.heal();
            resumed.tryEmitEmpty().orThrow(); // on Vert.x, the lock stays until the work has ended
            if (transactionOfItsOwn) {
                failure(own.commit());
            }
            await(stopped.close());
            assertThat(written()).isZero();
        }
    }

    /** Reads and writes in two steps, as applications do. */
    Mono<Void> addOne(GuardSession connection) {
        return connection
                .number("SELECT amount FROM balance WHERE resource = '" + name + "'")
                .flatMap(amount -> connection.run(
                        "UPDATE balance SET amount = " + (amount + 1) + " WHERE resource = '" + name + "'"));
    }

    /** Adds the tests of PostgreSQL. */
    public abstract static class OnPostgres extends WithLockContract<Database> {

        protected OnPostgres(GuardPair<Database> pair) {
            super(pair);
        }

        @ParameterizedTest
        @ValueSource(booleans = {false, true})
        void keepsTheTransactionOfAHolderThatRenews(boolean transactionOfItsOwn) { // E13
            GuardSession own = begin(READ_COMMITTED);
            GuardSubject patient = guard.with(PATIENT.idleInTransactionTimeout(Duration.ofHours(1)));

            await(patient.withLock(
                    locks,
                    request.leaseTime(Duration.ofSeconds(9)),
                    token -> transactionOfItsOwn
                            ? patient.check(own, name, token)
                                    .then(outlivesItsFirstLease(own))
                                    .then(Mono.defer(own::commit))
                            : patient.write(name, token, this::outlivesItsFirstLease)));

            assertThat(written()).isEqualTo(1);
        }

        private Mono<Void> outlivesItsFirstLease(GuardSession connection) {
            // The guard's keep-alive must survive any setting of the work, because its failure would abort the work.
            return connection
                    .run("SET LOCAL search_path = ''")
                    .then(Mono.defer(() -> connection.number("SELECT pg_backend_pid()::bigint")))
                    .flatMap(pid -> blocking(() -> database.await(
                            "SELECT count(*) FROM pg_stat_activity WHERE xact_start < now() - interval '11 s' AND pid = "
                                    + pid,
                            1)))
                    .then(Mono.defer(() -> connection.run(
                            "INSERT INTO " + database.schema() + ".log (resource) VALUES ('" + name + "')")))
                    .then(Mono.defer(() -> connection.run("SET LOCAL search_path = " + database.schema())));
        }
    }
}
