package io.reactivelock.demo;

import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spi.LockBackend;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/** The state of one worker in one mode. */
final class Session {
    /** The number of buyers of one item that are served concurrently. */
    private static final int COUNTERS = 8;

    private final DemoDatabase database;
    private final Exclusion exclusion;
    private final Counters counters;
    private final Checkout checkout;
    private final Scheduler tills;
    private final AtomicReference<@Nullable SelfStop> stop = new AtomicReference<>();

    private Session(DemoDatabase database, Exclusion exclusion, Counters counters) {
        this.database = database;
        this.exclusion = exclusion;
        this.counters = counters;
        this.tills = Schedulers.newBoundedElastic(2, Integer.MAX_VALUE, "till");
        this.checkout = new Checkout(exclusion, new StockTable(database), counters, tills);
    }

    static Session open(Command.Open command) {
        DemoDatabase database = DemoDatabase.open(command.database(), command.schema());
        Counters counters = new Counters();
        Exclusion exclusion = switch (command.mode()) {
            case NONE -> new NoLock(database);
            case LOCK -> new LockOnly(locks(command, counters, database), database);
            case GUARDED -> LockAndGuard.of(locks(command, counters, database), database);
        };
        return new Session(database, exclusion, counters);
    }

    private static DemoLocks locks(Command.Open command, Counters counters, DemoDatabase database) {
        LockBackend backend = backend(command.locks(), command.run(), database);
        return DemoLocks.create(backend, counters, namePrefix(command.mode()), command.lease());
    }

    /** Returns the lock name of an item in a mode, without the item's number. */
    private static String namePrefix(DemoMode mode) {
        return mode.id() + ":item:";
    }

    /** Opens the lock store. Redis can be the user's own, so the run keeps its locks and notes under a key prefix. */
    static LockBackend backend(@Nullable String redis, String run, DemoDatabase database) {
        return redis == null ? database.locks() : RedisLockBackend.create(redis).keyPrefix(run);
    }

    Mono<Void> sell(Command.Sell command, Consumer<Event> events) {
        return Mono.defer(() -> {
            UnaryOperator<Mono<Boolean>> lastInstant = UnaryOperator.identity();
            if (command.stops()) {
                SelfStop selfStop = new SelfStop(() -> events.accept(new Event.Stopping(command.id())));
                stop.set(selfStop);
                Consumer<String> report = outcome -> events.accept(new Event.LateWrite(command.id(), outcome));
                lastInstant = write -> selfStop.pauseOnce() ? reported(write, report) : write;
            }
            return sell(command, events, lastInstant);
        });
    }

    private static Mono<Boolean> reported(Mono<Boolean> write, Consumer<String> report) {
        return write.doOnSuccess(written -> report.accept("was ACCEPTED"))
                .doOnError(failure -> report.accept(
                        failure instanceof StaleTokenException
                                ? "was REJECTED by the guard"
                                : "failed: " + DemoFailures.reason(failure)));
    }

    private Mono<Void> sell(Command.Sell command, Consumer<Event> events, UnaryOperator<Mono<Boolean>> lastInstant) {
        return Flux.fromIterable(command.buyers())
                .flatMap(
                        buyer -> checkout.buy(command.item(), buyer, lastInstant)
                                .filter(sold -> sold)
                                .doOnNext(sold -> events.accept(new Event.Sold(command.id(), buyer))),
                        COUNTERS)
                .then();
    }

    Mono<Void> resumed() {
        return Mono.justOrEmpty(stop.getAndSet(null)).flatMap(SelfStop::resumed);
    }

    Mono<DemoTally> close() {
        return exclusion
                .close()
                .then(database.close())
                .then(tills.disposeGracefully())
                .then(Mono.fromSupplier(counters::tally));
    }
}
