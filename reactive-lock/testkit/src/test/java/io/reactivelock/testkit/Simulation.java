package io.reactivelock.testkit;

import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.LeaseLoss;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.LockRequest;
import io.reactivelock.internal.SimulatedClient;
import io.reactivelock.spi.DelegatingLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LossSignals;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

/**
 * Simulates services that acquire, hold, release, cancel and write at random. Their networks lose, delay, repeat and
 * reorder messages, and {@link FaultMix} selects the faults of processes, clocks and server. One seed gives one
 * history. The simulation checks the valid leases after each millisecond, and the stored writes at the end.
 */
final class Simulation {
    private static final int STEPS = 50;
    private static final Duration SETTLING = Duration.ofSeconds(4);
    private static final List<String> NAMES = List.of("a", "b");

    /** The faults that a history includes. */
    enum FaultMix {
        /** Network faults and pauses. No two leases of a lock may be valid at once. */
        CALM,
        /** Also clock faults and data loss on the server. The storage must still prevent lost updates. */
        ROUGH,
        /**
         * All commands except renewals wait behind other traffic, for longer than a lease lasts. No lease may be lost.
         */
        TRAFFIC,
        /** Like {@link #TRAFFIC}, but on one connection, so renewals also wait. */
        ONE_CONNECTION,
        /**
         * Like {@link #CALM}, but the server also ends sessions and signals their lost leases. Leases must not overlap.
         */
        SESSIONS,
        /** Like {@link #SESSIONS}, but a service learns of the loss only at its next renewal. */
        SILENT_SESSIONS
    }

    final RandomGenerator random;
    final Guarding guarding;
    final Timeline timeline;
    final InMemoryLockBackend server;
    final SimulatedStore store;
    final Set<String> violations = new TreeSet<>();
    int grants;
    int handedOn;
    int staleWrites;
    int cancels;
    int faults;
    int errors;
    int overlaps;
    int losses;
    private final VirtualTimeScheduler trueTime = VirtualTimeScheduler.create();
    private final SimulatedServerClock serverClock = new SimulatedServerClock(trueTime);
    private final FaultMix faultMix;
    private final List<SimulatedService> services = new ArrayList<>();
    private final Map<String, Long> lastToken = new HashMap<>();
    private final Set<Long> acknowledged = new HashSet<>();
    private final Set<Long> refused = new HashSet<>();
    private long operations;
    private boolean settling;

    /** The sum of the server clock's backward steps. Each of them prolongs the stored leases. (B13) */
    private Duration setBack = Duration.ZERO;

    Simulation(long seed, FaultMix faultMix, Guarding guarding, boolean withTimeline) {
        this.random = new SplittableRandom(seed);
        this.faultMix = faultMix;
        this.guarding = guarding;
        timeline = new Timeline(withTimeline, trueTime);
        server = InMemoryLockBackend.create(serverClock);
        store = new SimulatedStore(trueTime, guarding);
        services.add(service("north", null));
        SimulatedService south = service("south", null);
        services.add(south);
        services.add(service("west, a clone of south,", south));
    }

    private SimulatedService service(String id, @Nullable SimulatedService original) {
        double rate = rate();
        timeline.add(id, () -> "starts, with clocks that run at " + rate);
        return new SimulatedService(id, new ClientTime(trueTime, rate), this, original);
    }

    /** Returns how long a task waits in a busy pool. */
    int delayInPool() {
        return !settling && random.nextInt(4) == 0 ? random.nextInt(200) : 0;
    }

    /** Sometimes throws an Error that no operator catches, as user code does if a class is missing. */
    void maybeFail() {
        if (!settling && random.nextInt(25) == 0) {
            errors++;
            throw new NoClassDefFoundError("a class of the application");
        }
    }

    /** Returns a clock rate within the 2 % that the drift margin allows, or far beyond it. (B16) */
    private double rate() {
        double wide = faultMix == FaultMix.ROUGH ? 0.5 : 0.015;
        return random.nextInt(3) == 0 ? 1 - wide + 2 * wide * random.nextDouble() : 1;
    }

    /** Runs one history. At its end, all faults heal, each service writes once more, and all leases are released. */
    Simulation run() {
        for (int step = 0; step < STEPS; step++) {
            act(pick(services).orElseThrow());
            for (int millis = random.nextInt(40); millis >= 0; millis--) {
                trueTime.advanceTimeBy(Duration.ofMillis(1));
                checkValidLeases();
            }
        }
        settle();
        violations.addAll(store.judge(acknowledged, refused));
        return this;
    }

    private void act(SimulatedService service) {
        if (service.time.isStopped()) {
            disturb(service);
            return;
        }
        switch (random.nextInt(20)) {
            case 0, 1, 2, 3, 4 -> start(service, "updates", service.update(request()));
            case 5, 6, 7 -> start(service, "updates despite any loss", service.updateRegardless(request()));
            case 8, 9 -> start(service, "acquires", service.acquire(request()));
            case 10 -> start(service, "tries", service.tryAcquire(request()));
            case 11, 12 -> pick(service.leases).ifPresent(lease -> release(service, lease));
            case 13 -> pick(service.running).ifPresent(chain -> cancel(service, chain));
            case 14, 15, 16 -> {
                if (isBusy()) {
                    holdUp(service);
                    return;
                }
                LockOperation operation = pick(List.of(LockOperation.values())).orElseThrow();
                LockFault[] fault = faults();
                service.network.next(operation, fault);
                recordFault(service.id, "has " + fault.length + " faults before it for its next " + operation);
            }
            default -> disturb(service);
        }
    }

    private void start(SimulatedService service, String event, Mono<?> chain) {
        timeline.add(service.id, () -> event);
        service.running.add(chain.subscribe(
                value -> {}, e -> timeline.add(service.id, () -> event + " ends in " + e.getMessage()), () -> {}));
    }

    private void release(SimulatedService service, Lease lease) {
        timeline.add(service.id, () -> "releases " + text(lease));
        lease.release().subscribe(freed -> {}, e -> timeline.add(service.id, () -> "release: " + e.getMessage()));
    }

    private void cancel(SimulatedService service, Disposable chain) {
        if (!chain.isDisposed()) {
            cancels++;
            timeline.add(service.id, () -> "cancels");
            chain.dispose();
        }
    }

    private boolean isBusy() {
        return faultMix == FaultMix.TRAFFIC || faultMix == FaultMix.ONE_CONNECTION;
    }

    /** Delays the service's commands behind other traffic on its connection. (B8) */
    private void holdUp(SimulatedService service) {
        LockFault traffic = LockFault.delayRequest(Duration.ofMillis(random.nextInt(600)));
        for (LockOperation operation : LockOperation.values()) {
            if (operation != LockOperation.RENEW || faultMix == FaultMix.ONE_CONNECTION) {
                service.network.always(operation, traffic);
            }
        }
        recordFault(service.id, "has other traffic before its commands");
    }

    private void disturb(SimulatedService service) {
        if (isBusy()) {
            heal(service);
            return;
        }
        if (hasSessions() && random.nextBoolean()) {
            endSession(service);
            return;
        }
        switch (random.nextInt(faultMix == FaultMix.ROUGH ? 14 : 7)) {
            case 0, 1 -> {
                service.time.stop();
                recordFault(service.id, "is paused");
            }
            case 2 -> {
                service.time.resume();
                timeline.add(service.id, () -> "resumes");
            }
            case 3 -> {
                service.network.delaySignals(Duration.ofMillis(random.nextInt(300)));
                recordFault(service.id, "gets signals late");
            }
            case 4 -> {
                service.network.loseSignals();
                recordFault(service.id, "gets no signals");
            }
            case 5 -> {
                service.network.breakSignals();
                service.store.breakOneIn(2 + random.nextInt(8));
                recordFault(service.id, "loses connections");
            }
            case 6 -> {
                heal(service);
                timeline.add(service.id, () -> "is healed");
            }
            case 7 -> {
                service.time.suspend();
                recordFault(service.id, "is suspended");
            }
            case 8, 9 -> {
                Duration step = Duration.ofMillis(random.nextInt(4_000) - 2_000L);
                service.time.stepWall(step);
                recordFault(service.id, "has its wall clock set by " + step);
            }
            case 10, 11 -> {
                Duration step = Duration.ofMillis(random.nextInt(4_000) - 2_000L);
                serverClock.step(step);
                setBack = setBack.plus(step.isNegative() ? step.negated() : Duration.ZERO);
                recordFault("server", "has its clock set by " + step);
            }
            case 12 -> {
                String name = pick(NAMES).orElseThrow();
                server.expire(name);
                recordFault("server", "evicts " + name);
            }
            default -> {
                server.forget();
                services.forEach(each -> each.network.breakSignals());
                recordFault("server", "restarts without its data");
            }
        }
    }

    private boolean hasSessions() {
        return faultMix == FaultMix.SESSIONS || faultMix == FaultMix.SILENT_SESSIONS;
    }

    /** Ends all leases of a service at once. Waiters get the locks in the same step. (B7) */
    private void endSession(SimulatedService service) {
        List<String> held = NAMES.stream()
                .filter(name -> service.leases.stream()
                        .anyMatch(lease -> server.heldBy(name)
                                .filter(lease.token().holder()::equals)
                                .isPresent()))
                .toList();
        recordFault(service.id, "loses its session, and with it " + held);
        held.forEach(server::endLease);
    }

    /** Returns the backend that the services use. */
    LockBackend server() {
        return faultMix != FaultMix.SILENT_SESSIONS
                ? server
                : new DelegatingLockBackend(server) {
                    @Override
                    public Optional<LossSignals> lossSignals() {
                        return Optional.empty();
                    }
                };
    }

    private void recordFault(String target, String event) {
        faults++;
        timeline.add(target, () -> event);
    }

    private static void heal(SimulatedService service) {
        service.network.heal();
        service.store.breakOneIn(Integer.MAX_VALUE);
        service.time.resume();
    }

    private LockRequest request() {
        // mostly the same lease time, because a local hand-off needs equal lease times
        Duration leaseTime = Duration.ofMillis(random.nextInt(4) == 0 ? 50 + random.nextInt(250) : 150);
        LockRequest request = LockRequest.of(pick(NAMES).orElseThrow())
                .leaseTime(leaseTime)
                .waitTime(Duration.ofMillis(10 + random.nextInt(1_000)));
        return !isBusy() && random.nextInt(6) == 0 ? request.withoutRenewal() : request;
    }

    private LockFault[] faults() {
        if (random.nextInt(8) == 0) {
            return new LockFault[] {LockFault.throwError()};
        }
        return random.nextBoolean() ? new LockFault[] {fault()} : new LockFault[] {fault(), fault()};
    }

    private LockFault fault() {
        Duration delay = Duration.ofMillis(random.nextInt(400));
        return switch (random.nextInt(8)) {
            case 0 -> LockFault.loseReply();
            case 1 -> LockFault.breakOff();
            case 2 -> LockFault.refuse(Kind.TRANSIENT);
            case 3 -> LockFault.duplicate();
            case 4 -> LockFault.repeatLater(delay);
            case 5, 6 -> LockFault.delayReply(delay);
            default -> LockFault.delayRequest(delay);
        };
    }

    private <T> Optional<T> pick(List<T> list) {
        return list.isEmpty() ? Optional.empty() : Optional.of(list.get(random.nextInt(list.size())));
    }

    long operation() {
        return ++operations;
    }

    void granted(SimulatedService service, Lease lease) {
        grants++;
        timeline.add(service.id, () -> "holds " + text(lease));
        if (server.heldBy(lease.name()).filter(lease.token().holder()::equals).isEmpty()) {
            handedOn++;
        }
        long token = lease.token().value();
        if (!lease.isValid()) {
            return; // delivered too late to be of use
        }
        Long before = lastToken.put(lease.name(), token);
        if (faultMix == FaultMix.CALM && before != null && before >= token) {
            violations.add("D1: token " + token + " after " + before);
        }
    }

    /** Records a lost lease. Leases that end because their client closes do not count. */
    void lost(SimulatedService service, Lease lease, LeaseLoss loss) {
        timeline.add(service.id, () -> "loses " + text(lease) + ": " + loss.reason());
        losses += loss.reason() == LeaseLoss.Reason.DISPOSED ? 0 : 1;
    }

    int writes() {
        return acknowledged.size();
    }

    void acknowledged(SimulatedService service, long operation, FencingToken token) {
        acknowledged.add(operation);
        timeline.add(service.id, () -> "wrote " + operation + " with token " + token.value());
    }

    void refused(SimulatedService service, long operation, FencingToken token, Throwable why) {
        if (why instanceof SimulatedStore.Stale) {
            staleWrites++;
        }
        refused.add(operation);
        timeline.add(
                service.id,
                () -> "could not write " + operation + " with token " + token.value() + ": " + why.getMessage());
    }

    private static String text(Lease lease) {
        return lease.name() + " with token " + lease.token().value();
    }

    /** Checks that no running process has a lease that outlasts the server's. Paused processes are exempt. (B1, B7) */
    private void checkValidLeases() {
        services.forEach(service -> service.leases.removeIf(lease -> !SimulatedClient.isHeld(lease)));
        for (String name : NAMES) {
            List<Lease> valid = services.stream()
                    .filter(service -> !service.time.isStopped())
                    .flatMap(service -> service.leases.stream())
                    .filter(lease -> lease.name().equals(name))
                    .toList();
            overlaps += valid.size() > 1 ? 1 : 0;
            if (faultMix == FaultMix.ROUGH) {
                continue;
            }
            if (valid.size() > 1) {
                violations.add("B1: " + valid.size() + " hold " + name + " at a time");
            }
            Duration kept = server.remaining(name);
            for (Lease lease : valid) {
                if (lease.remaining().compareTo(kept) >= 0) {
                    violations.add("B1: " + text(lease) + " is valid for longer than the server keeps it");
                }
            }
        }
    }

    private void settle() {
        settling = true;
        timeline.add("all", () -> "is healed, and all work stops");
        services.forEach(Simulation::heal);
        services.forEach(service -> service.running.forEach(Disposable::dispose));
        services.forEach(service -> service.leases.forEach(lease -> release(service, lease)));
        trueTime.advanceTimeBy(SETTLING.plus(setBack));
        expectNothingLeft("A1, A3, B5");
        for (SimulatedService service : services) {
            int before = acknowledged.size();
            for (String name : NAMES) {
                start(
                        service,
                        "updates at last",
                        service.update(LockRequest.of(name).waitTime(SETTLING).leaseTime(Duration.ofSeconds(1))));
            }
            trueTime.advanceTimeBy(SETTLING);
            if (acknowledged.size() < before + NAMES.size()) {
                violations.add("D4: " + service.id + " cannot write though all is well");
            }
        }
        expectNothingLeft("C4");
        services.forEach(service -> service.client.client().close().subscribe());
        trueTime.advanceTimeBy(Duration.ofSeconds(6));
        services.forEach(service -> service.running.clear()); // they refer to the tokens of nested calls
        if (server.listeners() > 0) {
            violations.add("G7: " + server.listeners() + " still listen");
        }
        if (!store.isIdle()) {
            violations.add("E13: a row is locked");
        }
    }

    /**
     * Checks that no lock is held and no renewal is pending. A repeated request may leave a waiter in the server's
     * queue.
     */
    private void expectNothingLeft(String rules) {
        for (String name : NAMES) {
            if (server.heldBy(name).isPresent()) {
                violations.add(rules + ": " + name + " is held, but no service has its lease");
            }
        }
        services.forEach(service -> service.client
                .left()
                .forEach(left -> violations.add(rules + ": " + service.id + " is left with " + left)));
    }
}
