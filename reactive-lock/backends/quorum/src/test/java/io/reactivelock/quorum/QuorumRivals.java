package io.reactivelock.quorum;

import io.reactivelock.Lease;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.internal.SimulatedClient;
import io.reactivelock.testkit.FaultyLockBackend;
import io.reactivelock.testkit.LockFault;
import io.reactivelock.testkit.LockOperation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Simulates clients that take one lock in turn. Each has its own links to the servers: delays change, calls fail, and a
 * minority may stay unreachable. A lease outlasts all turns, so a leftover vote becomes visible. One seed gives one
 * history.
 */
final class QuorumRivals {
    static final Duration LEASE = Duration.ofMinutes(2);
    private static final int TURNS = 8;
    private static final int LONGEST_LATENCY_MILLIS = 100;
    private static final int LONGEST_HOLD_MILLIS = 400;
    private static final List<LockOperation> OPERATIONS =
            List.of(LockOperation.TRY_ACQUIRE, LockOperation.RENEW, LockOperation.RELEASE);
    private static final LockRequest REQUEST = LockRequest.of("a")
            .leaseTime(LEASE)
            .renewalInterval(LEASE.dividedBy(1_000))
            .waitTime(Duration.ofDays(1));

    final Set<String> violations = new TreeSet<>();

    /** The longest time for which the lock was free while a client waited for it. */
    Duration longestWait = Duration.ZERO;

    private final SplittableRandom random;
    private final SimulatedServers servers;
    private final List<FaultyLockBackend> links = new ArrayList<>();
    private int turnsLeft;
    private int waiting;
    private int holding;
    private long freeSince;
    private long lastToken;

    QuorumRivals(long seed) {
        random = new SplittableRandom(seed);
        servers = new SimulatedServers(random.nextBoolean() ? 3 : 5);
        servers.clocks.forEach(clock -> clock.step(Duration.ofMillis(random.nextInt(2_000))));
        for (int clients = 2 + random.nextInt(5); clients > 0; clients--) {
            turnsLeft += TURNS;
            start(client());
        }
    }

    private LockClient client() {
        List<FaultyLockBackend> connections = servers.connect();
        List<FaultyLockBackend> reached = new ArrayList<>(connections);
        for (int lost = random.nextInt(connections.size() / 2 + 1); lost > 0; lost--) {
            SimulatedServers.always(reached.remove(random.nextInt(reached.size())), LockFault.refuse(Kind.TRANSIENT));
        }
        links.addAll(reached);
        changeDelays();
        LockClientOptions options = LockClientOptions.defaults().scheduler(servers.time);
        return new SimulatedClient(servers.quorum(connections), options, random, null).client();
    }

    private void start(LockClient client) {
        Mono<Long> turn = Mono.defer(() -> {
                    if (waiting++ == 0) {
                        freeSince = servers.nanos();
                    }
                    return client.acquire(REQUEST);
                })
                .flatMap(this::hold);
        Flux.range(0, TURNS)
                .concatMap(i -> pause(50).then(turn))
                .subscribe(released -> {}, e -> violations.add("a turn failed: " + e));
    }

    private Mono<Long> hold(Lease lease) {
        measureWait();
        waiting--;
        turnsLeft--;
        if (holding++ > 0) {
            violations.add("B1: two hold the lock");
        }
        if (lease.token().value() <= lastToken) {
            violations.add("D1: token " + lease.token().value() + " after " + lastToken);
        }
        lastToken = lease.token().value();
        return pause(LONGEST_HOLD_MILLIS).doOnNext(over -> {
            holding--;
            freeSince = servers.nanos();
            // the next turn does not wait for the answer, which may stay unknown
            lease.release().onErrorComplete().subscribe();
        });
    }

    private Mono<Long> pause(int longestMillis) {
        return Mono.delay(Duration.ofMillis(random.nextInt(longestMillis)), servers.time);
    }

    private void measureWait() {
        if (waiting > 0 && holding == 0) {
            Duration wait = Duration.ofNanos(servers.nanos() - freeSince);
            longestWait = wait.compareTo(longestWait) > 0 ? wait : longestWait;
        }
    }

    /** Runs until each client has had its turns, or until the lock has been free for a whole lease time. */
    QuorumRivals run() {
        while (turnsLeft > 0 && violations.isEmpty() && longestWait.compareTo(LEASE) < 0) {
            if (random.nextInt(50) == 0) {
                changeDelays();
                links.get(random.nextInt(links.size()))
                        .next(OPERATIONS.get(random.nextInt(OPERATIONS.size())), fault());
            }
            servers.time.advanceTimeBy(Duration.ofMillis(1));
            measureWait();
        }
        return this;
    }

    private LockFault fault() {
        return random.nextBoolean() ? LockFault.breakOff() : LockFault.refuse(Kind.TRANSIENT);
    }

    private void changeDelays() {
        for (FaultyLockBackend link : links) {
            link.heal();
            SimulatedServers.always(link, LockFault.delayRequest(latency()), LockFault.delayReply(latency()));
        }
    }

    private Duration latency() {
        return Duration.ofMillis(1 + random.nextInt(LONGEST_LATENCY_MILLIS));
    }
}
