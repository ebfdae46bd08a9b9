package io.reactivelock.testkit;

import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.LeaseLoss;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockObserver;
import io.reactivelock.LockRequest;
import io.reactivelock.internal.SimulatedClient;
import io.reactivelock.testkit.SimulatedStore.Aborted;
import io.reactivelock.testkit.SimulatedStore.Stale;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/**
 * One process of a {@link Simulation}, with its clocks, connections and client, and the work that it does under a lock.
 */
final class SimulatedService {
    /** The limit of acquires per update. If the storage reports a higher token, the service acquires above it. (D4) */
    private static final int GRANTS = 3;

    final String id;
    final ClientTime time;
    final FaultyLockBackend network;
    final SimulatedConnection store;
    final SimulatedClient client;
    final List<Lease> leases = new ArrayList<>();
    final List<Disposable> running = new ArrayList<>();
    private final Simulation simulation;

    /**
     * Creates a service.
     *
     * @param original the process that this process is a clone of (a restored snapshot), or null for a fresh one
     */
    SimulatedService(String id, ClientTime time, Simulation simulation, @Nullable SimulatedService original) {
        this.id = id;
        this.time = time;
        this.simulation = simulation;
        network = FaultyLockBackend.around(simulation.server(), time);
        store = new SimulatedConnection(simulation.store, time, simulation.random);
        client = new SimulatedClient(
                network,
                LockClientOptions.defaults()
                        .scheduler(time)
                        .deliveryScheduler(busyPool())
                        .observer(throwingObserver())
                        .backOff(Duration.ofMillis(5), Duration.ofMillis(100))
                        .disposeTimeout(Duration.ofSeconds(5)),
                simulation.random,
                original == null ? null : original.client);
    }

    /** Returns a busy pool that sometimes delivers late. */
    private Scheduler busyPool() {
        return Schedulers.fromExecutor(task -> time.schedule(task, simulation.delayInPool(), TimeUnit.MILLISECONDS));
    }

    private LockObserver throwingObserver() {
        return new LockObserver() {
            @Override
            public void acquireGranted(Acquire acquire, Lease lease, GrantPath path) {
                simulation.maybeFail();
            }

            @Override
            public void leaseReleased(Lease lease, Duration held) {
                simulation.maybeFail();
            }

            @Override
            public void leaseLost(Lease lease, LeaseLoss loss, Duration held) {
                simulation.lost(SimulatedService.this, lease, loss);
                simulation.maybeFail();
            }

            @Override
            public void renewalRound(RenewalRound round) {
                simulation.maybeFail();
            }
        };
    }

    /** Acquires a lease and keeps it until a later step releases it. */
    Mono<Lease> acquire(LockRequest request) {
        return client.client().acquire(request).doOnNext(this::onLease);
    }

    Mono<Lease> tryAcquire(LockRequest request) {
        return client.client().tryAcquire(request).doOnNext(this::onLease);
    }

    private void onLease(Lease lease) {
        leases.add(lease);
        simulation.granted(this, lease);
        simulation.maybeFail();
    }

    /** Runs updates under the lock, and stops as soon as the lease is lost. */
    Mono<Void> update(LockRequest request) {
        return withFloor(
                request,
                GRANTS,
                above -> client.client().withLock(above, lease -> {
                    onLease(lease);
                    // Every third token does its updates in a re-entry, which a loss or a cancel must end too. (A15)
                    return lease.token().value() % 3 == 0
                            ? client.client().withLock(above.reentrant(), this::updates)
                            : updates(lease);
                }));
    }

    /** Runs updates that continue even after the lease is lost. */
    Mono<Void> updateRegardless(LockRequest request) {
        return withFloor(
                request,
                GRANTS,
                above -> acquire(above)
                        .flatMap(lease -> updates(lease)
                                .onErrorResume(e -> lease.release().then(Mono.error(e)))
                                .then(Mono.defer(lease::release))
                                .then()));
    }

    private Mono<Void> withFloor(LockRequest request, int left, Function<LockRequest, Mono<Void>> work) {
        return work.apply(request)
                .onErrorResume(
                        Refused.class,
                        refused -> left == 1
                                ? Mono.error(refused)
                                : withFloor(request.tokenAbove(refused.highest), left - 1, work));
    }

    /** The advance was refused. */
    private static final class Refused extends RuntimeException {
        private static final long serialVersionUID = 1L;
        final long highest;

        Refused(long highest) {
            super("the storage knows " + highest, null, false, false);
            this.highest = highest;
        }
    }

    private Mono<Void> updates(Lease lease) {
        Mono<Void> advance = switch (simulation.guarding) {
            case FENCED, NOT_STRICT, CHECKED_FIRST ->
                store.advance(lease.name(), lease.token()).onErrorMap(Stale.class, stale -> new Refused(stale.highest));
            case NONE, NOT_ADVANCED -> Mono.empty();
        };
        return advance.thenMany(Flux.range(0, 1 + simulation.random.nextInt(3)).concatMap(i -> update(lease)))
                .then();
    }

    /** Runs one read-modify-write. Its think time may outlast the lease. */
    private Mono<Void> update(Lease lease) {
        String resource = lease.name();
        FencingToken token = lease.token();
        return Mono.defer(() -> {
            long operation = simulation.operation();
            Mono<Void> update = switch (simulation.guarding) {
                case FENCED, NOT_STRICT ->
                    simulation.random.nextBoolean()
                            ? store.inTransaction(
                                    resource,
                                    open -> store.check(open, token)
                                            .then(store.read(open))
                                            .delayUntil(read -> think())
                                            .flatMap(read -> store.write(open, read, token, operation)))
                            : readThen(resource, read -> checkedWrite(lease, read, operation));
                case NOT_ADVANCED -> readThen(resource, read -> checkedWrite(lease, read, operation));
                case CHECKED_FIRST ->
                    readThen(
                            resource,
                            read -> store.looksGood(resource, token)
                                    .flatMap(good -> good
                                            ? bareWrite(lease, read, operation)
                                            : Mono.error(new Stale(token.value(), token.value()))));
                case NONE -> readThen(resource, read -> bareWrite(lease, read, operation));
            };
            return update.doOnSuccess(done -> simulation.acknowledged(this, operation, token))
                    .doOnError(
                            e -> e instanceof Stale || e instanceof Aborted,
                            e -> simulation.refused(this, operation, token, e));
        });
    }

    private Mono<Void> checkedWrite(Lease lease, long read, long operation) {
        return store.inTransaction(
                lease.name(),
                open -> store.check(open, lease.token()).then(store.write(open, read, lease.token(), operation)));
    }

    private Mono<Void> bareWrite(Lease lease, long read, long operation) {
        return store.inTransaction(lease.name(), open -> store.write(open, read, lease.token(), operation));
    }

    private Mono<Void> readThen(String resource, Function<Long, Mono<Void>> write) {
        return store.read(resource).delayUntil(read -> think()).flatMap(write);
    }

    private Mono<Long> think() {
        return Mono.delay(Duration.ofMillis(simulation.random.nextInt(60)), time);
    }
}
