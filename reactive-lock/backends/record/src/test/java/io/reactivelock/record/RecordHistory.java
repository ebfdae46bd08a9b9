package io.reactivelock.record;

import io.reactivelock.Lease;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.internal.SimulatedClient;
import io.reactivelock.spi.Consistency;
import io.reactivelock.testkit.ClientTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

/**
 * Simulates processes that acquire, hold, release, cancel, pause and die at random. Each has its own clock, and a
 * network that loses, repeats and delays messages. One seed gives one history. The simulation checks the valid leases
 * after each millisecond.
 */
final class RecordHistory {
    private static final int STEPS = 100;
    private static final int PROCESSES = 3;
    private static final List<String> NAMES = List.of("a");
    private static final Duration SETTLING = Duration.ofSeconds(4);

    final TreeSet<String> violations = new TreeSet<>();
    int grants;
    int deaths;
    private final RandomGenerator random;
    private final double clocksApart;
    private final InMemoryRecordStore records = new InMemoryRecordStore();
    private final RecordStore store;
    private final VirtualTimeScheduler trueTime = VirtualTimeScheduler.create();
    private final List<Service> services = new ArrayList<>();
    private final Map<String, Long> lastToken = new HashMap<>();

    /**
     * Creates a history.
     *
     * @param clocksApart the largest error of a clock's rate, as a fraction
     * @param careless true if a renewal leaves the record unchanged
     */
    RecordHistory(long seed, double clocksApart, boolean careless) {
        random = new SplittableRandom(seed);
        this.clocksApart = clocksApart;
        store = careless ? new CarelessStore() : records;
        for (int i = 0; i < PROCESSES; i++) {
            services.add(new Service());
        }
    }

    /** A faulty store that keeps the same version while the holder stays the same. */
    private final class CarelessStore implements RecordStore {
        private LockRecord unversioned(LockRecord record) {
            return new LockRecord(
                    record.token(),
                    record.holder(),
                    record.token(),
                    record.lastToken(),
                    record.leaseMillis(),
                    record.releasedBy());
        }

        @Override
        public Mono<LockRecord> read(String name) {
            return records.read(name);
        }

        @Override
        public Mono<Boolean> create(String name, LockRecord record) {
            return records.create(name, unversioned(record));
        }

        @Override
        public Mono<Boolean> replace(String name, LockRecord expected, LockRecord record) {
            return records.replace(name, unversioned(expected), unversioned(record));
        }
    }

    /** One process. */
    private final class Service {
        final ClientTime time = new ClientTime(trueTime, 1 - clocksApart + 2 * clocksApart * random.nextDouble());
        final LossyRecordStore network = new LossyRecordStore(store, trueTime, time, random);
        final SimulatedClient client = new SimulatedClient(
                new RecordLockBackend(network, Consistency.LINEARIZABLE),
                LockClientOptions.defaults()
                        .scheduler(time)
                        .backOff(Duration.ofMillis(5), Duration.ofMillis(100))
                        .disposeTimeout(Duration.ofSeconds(5)),
                random,
                null);
        final List<Lease> leases = new ArrayList<>();
        final List<Disposable> acquires = new ArrayList<>();

        void acquire(LockRequest request) {
            acquires.add(client.client().acquire(request).subscribe(this::granted, e -> {}));
        }

        private void granted(Lease lease) {
            grants++;
            leases.add(lease);
            Long before = lastToken.put(lease.name(), lease.token().value());
            if (before != null && before >= lease.token().value() && lease.isValid()) {
                violations.add("D1: token " + lease.token().value() + " after " + before);
            }
        }

        void release(Lease lease) {
            lease.release().subscribe(freed -> {}, e -> {});
        }
    }

    RecordHistory run() {
        for (int step = 0; step < STEPS; step++) {
            act(pick(services));
            for (int millis = random.nextInt(30); millis >= 0; millis--) {
                trueTime.advanceTimeBy(Duration.ofMillis(1));
                checkValidLeases();
            }
        }
        settle();
        return this;
    }

    private void act(Service service) {
        switch (random.nextInt(12)) {
            case 0, 1, 2, 3, 4 -> {
                if (!service.time.isStopped()) {
                    service.acquire(request());
                }
            }
            case 5, 6, 7 -> {
                if (!service.leases.isEmpty() && !service.time.isStopped()) {
                    service.release(pick(service.leases));
                }
            }
            case 8 -> {
                if (!service.acquires.isEmpty() && !service.time.isStopped()) {
                    pick(service.acquires).dispose();
                }
            }
            case 9 -> service.time.stop();
            case 10 -> service.time.resume();
            default -> {
                if (random.nextInt(10) > 0) {
                    return;
                }
                deaths++;
                service.time.stop();
                services.set(services.indexOf(service), new Service());
            }
        }
    }

    private LockRequest request() {
        LockRequest request = LockRequest.of(pick(NAMES))
                .leaseTime(Duration.ofMillis(100 + random.nextInt(300)))
                .waitTime(Duration.ofMillis(10 + random.nextInt(1_500)));
        return random.nextInt(5) == 0 ? request.withoutRenewal() : request;
    }

    private <T> T pick(List<T> list) {
        return list.get(random.nextInt(list.size()));
    }

    /** Checks that at most one running process has a valid lease. Paused processes are exempt. (B1) */
    private void checkValidLeases() {
        for (Service service : services) {
            service.leases.removeIf(lease -> !SimulatedClient.isHeld(lease));
        }
        for (String name : NAMES) {
            long validLeases = services.stream()
                    .filter(service -> !service.time.isStopped())
                    .flatMap(service -> service.leases.stream())
                    .filter(lease -> lease.name().equals(name))
                    .count();
            if (validLeases > 1) {
                violations.add("B1: " + validLeases + " hold " + name + " at a time");
            }
        }
    }

    private void settle() {
        for (Service service : services) {
            service.network.heal();
            service.time.resume();
            service.acquires.forEach(Disposable::dispose);
            service.leases.forEach(service::release);
        }
        trueTime.advanceTimeBy(SETTLING);
        for (String name : NAMES) {
            LockRecord record = records.records.get(name);
            if (deaths == 0 && record != null && record.holder() != null) {
                violations.add("A1, A3: " + name + " is held, but no process has its lease");
            }
        }
        for (Service service : services) {
            service.client.left().forEach(left -> violations.add("C4: left with " + left));
            for (String name : NAMES) {
                int before = grants;
                service.acquire(LockRequest.of(name).waitTime(Duration.ofSeconds(1)));
                trueTime.advanceTimeBy(Duration.ofSeconds(1));
                if (grants == before) {
                    violations.add("F2: " + name + " cannot be acquired after all faults have healed");
                }
                service.leases.forEach(service::release);
                trueTime.advanceTimeBy(Duration.ofMillis(100));
            }
        }
    }
}
