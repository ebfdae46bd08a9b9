package io.reactivelock.testkit;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockException;
import io.reactivelock.LockRequest;
import io.reactivelock.spi.LockBackend;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * A stress test in which clients compete for a few locks while servers and networks fail. All clients run in one JVM,
 * so their leases can be compared on one clock. A storm lasts ten seconds by default. System properties change the
 * duration and the sequence of faults: {@code -Dstorm.seconds=600 -Dstorm.seed=7}.
 */
public final class LockStorm {
    private static final int CLIENTS = 4;
    private static final int LOCKS = 3;
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final int SECONDS = Integer.getInteger("storm.seconds", 10);
    private static final long SEED = Long.getLong("storm.seed", 1);

    private final LockRequest terms;
    private final Duration hold;

    /** The newest lease of each lock. */
    private final Map<String, Lease> holders = new ConcurrentHashMap<>();

    private final Queue<String> violations = new ConcurrentLinkedQueue<>();
    private final AtomicInteger grants = new AtomicInteger();
    private final AtomicInteger errors = new AtomicInteger();
    private int faults;
    private volatile boolean calm;
    private volatile boolean over;

    /**
     * Creates a storm without starting it.
     *
     * @param leaseTime the lease time of each request
     * @param hold how long a holder keeps its lock
     */
    public LockStorm(Duration leaseTime, Duration hold) {
        this.terms = LockRequest.of("storm").leaseTime(leaseTime).waitTime(Duration.ofSeconds(20));
        this.hold = hold;
    }

    /**
     * Runs the storm, and fails if two clients held the same lock, a token did not increase, or too few locks were
     * granted. Blocks until all clients are closed. An instance can run only once.
     *
     * @param backends creates one backend per client; the client closes it
     * @param fault injects one fault and ends it; may block for any time
     */
    public void expectExclusion(Supplier<? extends LockBackend> backends, Consumer<? super Random> fault) {
        run(backends, Duration.ofSeconds(SECONDS), fault);
        if (!violations.isEmpty() || grants.get() <= SECONDS) {
            throw new AssertionError(this + ": " + violations);
        }
    }

    /**
     * Runs the storm without checking the result. Blocks until all clients are closed. An instance can run only once.
     *
     * @param backends creates one backend per client; the client closes it
     * @param length how long to inject faults
     * @param fault injects one fault and ends it; may block for any time
     */
    public void run(Supplier<? extends LockBackend> backends, Duration length, Consumer<? super Random> fault) {
        List<LockClient> clients = Stream.generate(() -> LockClient.create(backends.get()))
                .limit(CLIENTS)
                .toList();
        Mono<Void> work = Flux.fromIterable(clients)
                .flatMap(client -> Flux.range(0, LOCKS).flatMap(lock -> workOn(client, terms.name("storm:" + lock))))
                .then()
                .cache();
        work.subscribe();

        try {
            disturb(length, fault);
            over = true;
            work.block(PATIENCE);
        } finally {
            over = true; // also after a failed fault, or the clients would keep working
            Mono.when(clients.stream().map(LockClient::close).toList()).block(PATIENCE);
        }
        System.out.println(this);
    }

    private void disturb(Duration length, Consumer<? super Random> fault) {
        Random random = new Random(SEED);
        Mono.delay(length).subscribe(passed -> calm = true);
        while (!calm) {
            fault.accept(random);
            faults++;
        }
        // give a busy machine more time to reach the minimum number of grants
        Mono.delay(Duration.ofMillis(10))
                .repeat(() -> grants.get() <= SECONDS)
                .take(PATIENCE)
                .blockLast();
    }

    private Mono<Void> workOn(LockClient client, LockRequest request) {
        return Mono.defer(() -> client.withLock(request, this::hold))
                .onErrorResume(LockException.class, e -> Mono.fromRunnable(errors::incrementAndGet))
                .repeat(() -> !over)
                .then();
    }

    private Mono<Long> hold(Lease lease) {
        grants.incrementAndGet();
        Lease last = holders.put(lease.name(), lease);
        if (last != null) {
            compare(last, lease);
        }
        return Mono.delay(hold);
    }

    private void compare(Lease last, Lease lease) {
        if (last.isValid() && lease.isValid()) {
            violations.add("two holders of " + lease.name() + ": " + last.token() + " and " + lease.token());
        }
        if (last.token().value() > lease.token().value() && !lease.isValid()) {
            // A thread that stands still for a lease time arrives here after its successor, which stays the newest.
            holders.replace(lease.name(), lease, last);
        } else if (last.token().value() >= lease.token().value()) {
            violations.add("the token did not increase: " + last.token() + ", then " + lease.token());
        }
    }

    /** {@return a description of each overlap of two holders, and of each token that did not increase} */
    public List<String> violations() {
        return List.copyOf(violations);
    }

    /**
     * Blocks for a random time, to let a fault last.
     *
     * @param most the upper bound of the pause
     * @param random the source of the pause's length
     */
    public static void pause(Duration most, Random random) {
        Mono.delay(Duration.ofMillis(random.nextInt((int) most.toMillis()))).block();
    }

    @Override
    public String toString() {
        return "Storm with seed " + SEED + ": " + faults + " faults, " + grants + " grants, " + errors + " errors, "
                + violations.size() + " violations";
    }
}
