package io.reactivelock.generated.cancellation;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Holder;
import io.reactivelock.LockClient;
import io.reactivelock.generated.Database;
import io.reactivelock.generated.Pair;
import io.reactivelock.generated.Patience;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.DelegatingLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.WaitQueue;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.TcpProxy;
import java.net.InetSocketAddress;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/**
 * Cancels a locked transfer at each of its steps: the acquire, each request to the database, and the release. Does the
 * same to read-only transactions and to those without a lock. After each cancellation, bystanders write in auto-commit
 * mode, and then unrelated transactions occupy the whole pool until all timers have fired, on virtual time.
 */
@Tag("full")
abstract class CancellationContract extends VirtualTimeFixture {
    private static final Duration ALL_TIMERS = Patience.OPTIONS.replyTimeout().multipliedBy(2);

    /** The acquire, BEGIN, two statements, COMMIT and the release. */
    private static final int FEWEST_STEPS = 6;

    /** BEGIN, a statement and COMMIT. */
    private static final int FEWEST_OTHER_STEPS = 3;

    private final List<String> confirmed = new CopyOnWriteArrayList<>();
    private final AtomicInteger ids = new AtomicInteger();
    private volatile Runnable onStep = () -> {};
    private volatile Runnable onAcquire = () -> {};

    /** Runs the contract on a new database. */
    final void verify(Pair pair, BiFunction<Database, LockClient, Bank> application) throws SQLException {
        LockBackend store = InMemoryLockBackend.create();
        LockClient locks = LockClient.create(new ReportingBackend(store));
        LockClient otherInstance = LockClient.create(store);
        try (Database database = Database.create(pair, this::reportingProxy);
                Bank bank = application.apply(database, locks)) {
            database.execute("CREATE TABLE booking (transfer int)");
            await("the first transfer", lockedTransfer(bank));
            log.reset();

            cancelWhileWaitingForTheLock(bank, otherInstance);
            assertUnharmed("while waiting for the lock", bank, locks, database);
            for (boolean isPoolBusy : List.of(false, true)) {
                int step = 1;
                for (; cancelAt(step, lockedTransfer(bank), isPoolBusy, bank); step++) {
                    assertUnharmed("at step " + step + (isPoolBusy ? " on a busy pool" : ""), bank, locks, database);
                }
                assertThat(step).isGreaterThan(FEWEST_STEPS);
            }
            bank.otherTransactions().forEach((name, transaction) -> {
                int step = 1;
                for (; cancelAt(step, transaction, false, bank); step++) {
                    assertUnharmed("of " + name + " at step " + step, bank, locks, database);
                }
                assertThat(step).as(name).isGreaterThan(FEWEST_OTHER_STEPS);
            });
        } finally {
            await("the end of the clients", locks.close().then(otherInstance.close()));
        }
    }

    private void cancelWhileWaitingForTheLock(Bank bank, LockClient otherInstance) {
        Sinks.Empty<Void> waiting = Sinks.empty();
        onAcquire = waiting::tryEmitEmpty;
        await(
                "a waiter",
                otherInstance.withLock(
                        Bank.ACCOUNT, lease -> lockedTransfer(bank).or(waiting.asMono())));
    }

    /**
     * Returns false if the transfer has ended before that step.
     *
     * @param isPoolBusy whether an unrelated transaction asks for a connection at that step. The cancellation then
     *     comes when it has one, so the transfer is waiting for the pool if it needs another connection
     */
    private boolean cancelAt(int step, Mono<Void> request, boolean isPoolBusy, Bank bank) {
        AtomicInteger steps = new AtomicInteger();
        Sinks.Empty<Void> reached = Sinks.empty();
        Sinks.Empty<Void> disconnect = Sinks.empty();
        Mono<Void> cancel = Mono.fromRunnable(disconnect::tryEmitEmpty);
        CompletableFuture<Void> cancelled = reached.asMono()
                .then(isPoolBusy ? plainTransfer(bank, cancel) : cancel)
                .toFuture();
        onStep = () -> {
            if (steps.incrementAndGet() == step) {
                reached.tryEmitEmpty();
            }
        };
        await("step " + step, disconnect.asMono().or(request));
        if (steps.getAndSet(step) < step) {
            return false;
        }
        await("the cancellation", Mono.fromFuture(cancelled));
        return true;
    }

    private void assertUnharmed(String moment, Bank bank, LockClient locks, Database database) {
        String after = " after a cancellation " + moment;
        Sinks.Empty<Void> poolIsFull = Sinks.empty();
        Sinks.Empty<Void> timersHaveFired = Sinks.empty();
        AtomicInteger paused = new AtomicInteger();
        Mono<Void> pause = timersHaveFired.asMono().doFirst(() -> {
            if (paused.incrementAndGet() == bank.poolSize()) {
                poolIsFull.tryEmitEmpty();
            }
        });
        await("the request" + after, bank.whenIdle());
        await("the lock" + after, locks.withLock(Bank.ACCOUNT, lease -> Mono.empty()));
        assertAutoCommits(after, bank, database);

        CompletableFuture<Void> unrelated = Flux.range(0, bank.poolSize())
                .flatMap(each -> plainTransfer(bank, pause))
                .then()
                .toFuture();
        Mono<Void> occupied = poolIsFull.asMono().or(Mono.fromFuture(unrelated, true));
        await("all connections" + after, occupied, bank.abandonsConnections() ? 40 : 0);
        time.advanceTimeBy(ALL_TIMERS);
        timersHaveFired.tryEmitEmpty();
        await("the unrelated transfers" + after, Mono.fromFuture(unrelated));

        assertThat(database.execute("SELECT transfer FROM booking GROUP BY transfer HAVING count(*) <> 2"))
                .as("half-stored transfers" + after)
                .isEmpty();
        assertThat(database.execute("SELECT transfer FROM booking"))
                .as("stored transfers" + after)
                .containsAll(confirmed);
        assertThat(log.getErrContent()).as("warnings" + after).isEmpty();
        assertThat(dropped).as("dropped errors" + after).isEmpty();
    }

    /** Checks at once, because a later transaction could commit a write that has joined an abandoned one. */
    private void assertAutoCommits(String after, Bank bank, Database database) {
        List<Integer> transfers =
                Stream.generate(ids::incrementAndGet).limit(bank.poolSize()).toList();
        await(
                "the writes in auto-commit" + after,
                Flux.fromIterable(transfers).flatMap(bank::autoCommitTransfer).then(),
                bank.abandonsConnections() ? 40 : 0);
        assertThat(database.execute("SELECT transfer FROM booking"))
                .as("the writes in auto-commit" + after)
                .containsAll(transfers.stream().map(String::valueOf).toList());
    }

    private Mono<Void> lockedTransfer(Bank bank) {
        int id = ids.incrementAndGet();
        return bank.lockedTransfer(id).doOnSuccess(done -> confirmed.add(String.valueOf(id)));
    }

    private Mono<Void> plainTransfer(Bank bank, Mono<Void> pause) {
        int id = ids.incrementAndGet();
        return bank.plainTransfer(id, pause).doOnSuccess(done -> confirmed.add(String.valueOf(id)));
    }

    /** Reports each request as a step, before the server gets it. */
    private InetSocketAddress reportingProxy(InetSocketAddress server) {
        TcpProxy proxy = TcpProxy.to(server.getHostString(), server.getPort());
        resources.add(proxy::close);
        Mono.defer(() -> proxy.whenRequestBytes(proxy.requestBytes() + 1))
                .doOnSuccess(request -> onStep.run())
                .repeat()
                .subscribe();
        return InetSocketAddress.createUnresolved(proxy.host(), proxy.port());
    }

    /** Reports each acquire and release as a step. */
    private final class ReportingBackend extends DelegatingLockBackend {
        ReportingBackend(LockBackend store) {
            super(store);
        }

        /** Without a queue, waiters poll with {@link #tryAcquire}. */
        @Override
        public Optional<WaitQueue> waitQueue() {
            return Optional.empty();
        }

        @Override
        public Mono<AttemptResult> tryAcquire(AcquireCommand command) {
            return super.tryAcquire(command).doFirst(() -> onStep.run()).doFinally(end -> onAcquire.run());
        }

        @Override
        public Mono<Boolean> release(String name, Holder holder) {
            return super.release(name, holder).doFirst(() -> onStep.run());
        }
    }
}
