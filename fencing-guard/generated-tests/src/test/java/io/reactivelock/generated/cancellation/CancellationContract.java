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
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Isolated;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Hooks;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;
import reactor.test.scheduler.VirtualTimeScheduler;
import reactor.test.util.TestLogger;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Cancels a locked transfer at each of its steps: the acquire, each request to the database, and the release. After each
 * cancellation, unrelated transactions occupy the whole pool until all timers have fired. The timers run on virtual time.
 */
@Tag("full")
@Isolated("replaces Reactor's parallel scheduler, loggers and hooks")
abstract class CancellationContract {
    private static final Duration ALL_TIMERS = Patience.OPTIONS.replyTimeout().multipliedBy(2);
    private static final Duration TICK = Duration.ofMillis(10);

    /** The acquire, BEGIN, two statements, COMMIT and the release. */
    private static final int FEWEST_STEPS = 6;

    final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final Disposable.Composite resources = Disposables.composite();
    private final TestLogger log = new TestLogger();
    private final List<Throwable> dropped = new CopyOnWriteArrayList<>();
    private final List<String> confirmed = new CopyOnWriteArrayList<>();
    private final AtomicInteger ids = new AtomicInteger();
    private volatile Runnable onStep = () -> {};
    private volatile Runnable onAcquire = () -> {};

    @BeforeEach
    void takeOverTimersAndLogs() {
        Schedulers.Snapshot real = Schedulers.setFactoryWithSnapshot(new Schedulers.Factory() {
            @Override
            public Scheduler newParallel(int parallelism, ThreadFactory threads) {
                return time;
            }
        });
        resources.add(() -> Schedulers.resetFrom(real));
        Logger others = Loggers.getLogger(CancellationContract.class);
        Loggers.useCustomLoggers(name -> name.startsWith("io.reactivelock.") ? log : others);
        Hooks.onErrorDropped(dropped::add);
    }

    @AfterEach
    void restore() {
        resources.dispose();
        Loggers.resetLoggerFactory();
        Hooks.resetOnErrorDropped();
    }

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
                for (; cancelAt(step, isPoolBusy, bank); step++) {
                    assertUnharmed("at step " + step + (isPoolBusy ? " on a busy pool" : ""), bank, locks, database);
                }
                assertThat(step).isGreaterThan(FEWEST_STEPS);
            }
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
    private boolean cancelAt(int step, boolean isPoolBusy, Bank bank) {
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
        await("step " + step, disconnect.asMono().or(lockedTransfer(bank)));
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

    private Mono<Void> lockedTransfer(Bank bank) {
        int id = ids.incrementAndGet();
        return bank.lockedTransfer(id).doOnSuccess(done -> confirmed.add(String.valueOf(id)));
    }

    private Mono<Void> plainTransfer(Bank bank, Mono<Void> pause) {
        int id = ids.incrementAndGet();
        return bank.plainTransfer(id, pause).doOnSuccess(done -> confirmed.add(String.valueOf(id)));
    }

    private void await(String what, Mono<?> signal) {
        await(what, signal, 0);
    }

    /** Lets virtual time follow real time during a wait. The first ticks skip a second each. */
    private void await(String what, Mono<?> signal, int secondsToSkip) {
        CompletableFuture<?> result = signal.toFuture();
        Flux.interval(TICK, Schedulers.single())
                .takeUntilOther(Mono.fromFuture(result, true).onErrorComplete())
                .take(Patience.LIMIT.dividedBy(TICK))
                .onBackpressureDrop()
                .toIterable()
                .forEach(tick -> time.advanceTimeBy(tick < secondsToSkip ? Duration.ofSeconds(1) : TICK));
        assertThat(result).as(what).isCompleted();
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
