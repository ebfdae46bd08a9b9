package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Lease;
import io.reactivelock.LeaseLoss;
import io.reactivelock.LeaseLostException;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockObserver;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.testservers.ReplyDelay;
import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** The lock and the guarded transaction in one call. */
public abstract class LockAndWriteContract<D extends GuardDatabase> extends GuardContract<D> {
    final LockRequest request = LockRequest.of(resource).waitTime(PATIENCE).leaseTime(PATIENCE.multipliedBy(5));
    final ForgetfulBackend backend = new ForgetfulBackend(true);
    final LockClient locks = LockClient.create(
            backend, LockClientOptions.defaults().backOff(Duration.ofMillis(1), Duration.ofMillis(5)));

    protected LockAndWriteContract(GuardPair<D> pair) {
        super(pair);
    }

    @BeforeEach
    void openTheAccount() {
        database.execute("INSERT INTO balance VALUES ('" + resource + "', 0, 0)");
    }

    @AfterEach
    void closeTheClient() {
        await(locks.close());
    }

    @ParameterizedTest
    @ValueSource(strings = {"READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"})
    void createsTheFenceAndRaisesItForEachHolder(String isolation) { // E2
        GuardSubject subject = at(isolation);

        for (long holder = 1; holder <= 3; holder++) {
            assertThat(await(subject.lockAndWrite(locks, request, this::addOne)))
                    .isEqualTo(holder);
            assertThat(database.highest(resource)).isEqualTo(holder);
        }
        assertThat(backend.held).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"READ COMMITTED", "REPEATABLE READ"})
    void readsTheCommitOfAnEarlierHolderThatItWaitedFor(String isolation) { // E7
        await(guard.advance(resource, first));
        backend.counter.set(first.value());
        GuardSession earlier = checked(resource, first);
        await(addOne(earlier));

        Mono<Long> sale = start(at(isolation).lockAndWrite(locks, request, this::addOne));
        database.awaitBlocked("fencing_guard", 1);
        await(earlier.commit());

        assertThat(await(sale)).isEqualTo(2);
    }

    @Test
    void losesNoUpdateWhileTheCounterFallsBack() { // D3, D4
        AtomicInteger runs = new AtomicInteger();

        int sales = ReplyDelay.rounds(30, 8);
        await(Flux.range(0, sales)
                .flatMap(
                        i -> guard.lockAndWrite(locks, request, connection -> {
                            if (runs.incrementAndGet() % 7 == 0) {
                                backend.counter.set(0);
                            }
                            return addOne(connection);
                        }),
                        4)
                .then());

        assertThat(runs).hasValue(sales);
        assertThat(backend.grants).hasValueGreaterThan(sales);
        assertThat(database.number(amount())).isEqualTo(sales);
    }

    @Test
    void givesUpAtTheLimitOfGrants() { // D4
        await(guard.advance(resource, Database.token(1_000)));
        ForgetfulBackend stubborn = new ForgetfulBackend(false);
        LockClient client = LockClient.create(stubborn);

        assertStale(guard.lockAndWrite(client, request, this::addOne), 1_000);

        assertThat(stubborn.grants).hasValue(FencingGuardOptions.defaults().grants());
        assertThat(database.number(amount())).isZero();
        await(client.close());
    }

    @Test
    void rollsBackAndDoesNotRepeatWorkThatMeetsAnotherFence() {
        String other = Database.resource();
        await(guard.advance(other, second).then(guard.lockAndWrite(locks, request, this::addOne)));

        assertStale(
                guard.lockAndWrite(
                        locks, request, connection -> addOne(connection).then(guard.advance(other, first))),
                second.value());

        assertThat(backend.grants).hasValue(2);
        assertThat(database.number(amount())).isOne();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void beginsNoCommitAfterItHasReportedALostLease(boolean isOneCall) { // B7
        LockRequest renewing = request.renewalInterval(Duration.ofMillis(50));
        GuardSubject one = single(database);
        Sinks.Empty<Void> end = Sinks.empty();
        Mono<String> sale = open(
                work -> isOneCall
                        ? one.lockAndWrite(locks, renewing, work)
                        : one.withLock(locks, renewing, token -> one.write(resource, token, work)),
                end);

        backend.held.clear();
        assertThat(failure(sale)).isInstanceOf(LeaseLostException.class);
        end.tryEmitEmpty();

        // The pool has one connection, so this read follows the end of the transaction.
        Long stored = await(borrowing(one, session -> session.number(countWritten())));
        assertThat(stored).isZero();
    }

    @Test
    void startsNoWriteAfterItHasReportedALostLease() { // B7
        Sinks.Empty<Void> begun = Sinks.empty();
        Sinks.Empty<Void> resume = Sinks.empty();
        Sinks.Empty<Void> ended = Sinks.empty();
        Mono<Void> sale = start(guard.withLock(
                locks,
                request.renewalInterval(Duration.ofMillis(50)),
                token -> resume.asMono()
                        .doOnSubscribe(waiting -> begun.tryEmitEmpty())
                        .then(Mono.defer(() -> guard.write(resource, token, this::insert)))
                        .doFinally(signal -> ended.tryEmitEmpty())));
        await(begun.asMono());

        backend.held.clear();
        assertThat(failure(sale)).isInstanceOf(LeaseLostException.class);
        resume.tryEmitEmpty();

        await(ended.asMono());
        assertThat(written()).isZero();
    }

    Mono<Long> addOne(GuardSession connection) {
        return connection
                .number(amount())
                .map(amount -> amount + 1)
                .delayUntil(amount -> connection.run(
                        "UPDATE balance SET amount = " + amount + " WHERE resource = '" + resource + "'"));
    }

    String amount() {
        return "SELECT amount FROM balance WHERE resource = '" + resource + "'";
    }

    /** Adds the tests of PostgreSQL, where the advance travels with BEGIN. */
    public abstract static class OnPostgres extends LockAndWriteContract<Database> {

        protected OnPostgres(GuardPair<Database> pair) {
            super(pair);
        }

        @Test
        void commitsTheAdvanceBeforeTheWorkAndKeepsItAfterARollback() { // E2
            Sinks.Empty<Void> end = Sinks.empty();
            Mono<String> sale = open(work -> guard.lockAndWrite(locks, request, work), end);
            assertThat(database.highest(resource)).isOne();

            end.tryEmitError(new IllegalStateException("sold out"));

            assertThat(failure(sale)).hasMessage("sold out");
            assertThat(written()).isZero();
            assertThat(database.highest(resource)).isOne();
        }

        @Test
        void needsTheRoundTripsOfAPlainTransactionAlsoForANewFence() {
            TcpProxy proxy = proxy();
            GuardSubject distant = behind(proxy, 1);
            RoundTrips trips = new RoundTrips(proxy);
            await(distant.lockAndWrite(locks, request, this::insert));

            assertThat(trips.fewest(3, () -> distant.lockAndWrite(locks, request, this::insert)))
                    .isBetween(1, 3);
            assertThat(trips.fewest(
                            3, () -> distant.lockAndWrite(locks, LockRequest.of(Database.resource()), this::insert)))
                    .isBetween(1, 3);
        }

        @Test
        void goesOnAfterTheSessionHasLostItsPreparedStatements() {
            GuardSubject one = single(database);
            // PostgreSQL's driver for JDBC prepares a statement at its fifth use, and notices a plain DEALLOCATE.
            await(one.lockAndWrite(locks, request, this::insert).repeat(6).then());
            await(borrowing(one, session -> session.run("DO $$BEGIN EXECUTE 'DEALLOCATE ALL'; END$$")));

            await(one.lockAndWrite(locks, request, this::addOne).repeat(1).then());

            assertThat(database.number(amount())).isEqualTo(2);
        }

        @Test
        void startsNoWorkOnALeaseThatEndedDuringTheWaitForTheFence() {
            await(guard.advance(resource, first));
            backend.counter.set(first.value());
            GuardSession earlier = checked(resource, first);
            Sinks.Empty<Void> lost = Sinks.empty();
            LockClient client =
                    LockClient.create(backend, LockClientOptions.defaults().observer(new LockObserver() {
                        @Override
                        public void leaseLost(Lease lease, LeaseLoss loss, Duration held) {
                            lost.tryEmitEmpty();
                        }
                    }));
            LockRequest renewing =
                    request.renewalInterval(Duration.ofMillis(50)).uncancellableWork();
            Mono<Long> sale = start(guard.lockAndWrite(client, renewing, this::addOne));
            database.awaitBlocked("fencing_guard", 1);

            backend.held.clear();
            await(lost.asMono());
            await(earlier.commit());

            assertThat(failure(sale)).isInstanceOf(LeaseLostException.class);
            await(client.close());
            assertThat(database.number(amount())).isZero();
        }
    }
}
