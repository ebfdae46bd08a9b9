package io.reactivelock.quorum;

import io.reactivelock.Holder;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.testkit.FaultyLockBackend;
import io.reactivelock.testkit.LockFault;
import io.reactivelock.testkit.LockOperation;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Simulates clients that take, renew and release one lock at random. Networks lose, delay and repeat messages, and a
 * minority of the servers may be silent or refuse all calls. One seed gives one history. In a rough history, the
 * servers' clocks also step, and servers lose their data.
 */
final class QuorumSimulation {
    private static final String NAME = "a";
    private static final List<LockOperation> OPERATIONS =
            List.of(LockOperation.TRY_ACQUIRE, LockOperation.RENEW, LockOperation.RELEASE);
    private static final int STEPS = 120;
    private static final Duration LEASE = Duration.ofMillis(300);
    private static final Duration REPLY_TIMEOUT = Duration.ofMillis(40);

    final Set<String> violations = new TreeSet<>();
    int grants;
    int faults;
    int overlaps;
    private final SplittableRandom random;
    private final boolean rough;
    private final SimulatedServers servers;
    private final List<Client> clients;
    private long lastToken;

    QuorumSimulation(long seed, boolean rough) {
        random = new SplittableRandom(seed);
        this.rough = rough;
        servers = new SimulatedServers(random.nextBoolean() ? 3 : 5);
        servers.clocks.forEach(clock -> clock.step(Duration.ofMillis(random.nextInt(2_000))));
        clients = Stream.generate(Client::new).limit(3).toList();
    }

    /** One process, with one lease at most. */
    private final class Client {
        final List<FaultyLockBackend> links = servers.connect();
        final LockBackend quorum =
                QuorumLockBackend.of(links.toArray(LockBackend[]::new)).replyTimeout(REPLY_TIMEOUT);

        @Nullable
        Holder holder;

        /** The holder that got a busy reply and will try again. */
        @Nullable
        Holder waiting;

        boolean held;
        long validUntil;

        Client() {
            quorum.start(servers.time);
        }

        boolean hasValidLease() {
            return held && servers.nanos() - validUntil < 0;
        }

        void act() {
            if (holder == null) {
                Holder again = waiting;
                waiting = null;
                tryAcquire(again == null ? new Holder(random.nextLong(), random.nextLong()) : again);
            } else if (held && random.nextInt(3) > 0) {
                renew(holder);
            } else if (held || random.nextInt(4) == 0) {
                release(holder);
            }
        }

        private void tryAcquire(Holder caller) {
            holder = caller;
            long sent = servers.nanos();
            quorum.tryAcquire(new AcquireCommand(NAME, caller, LEASE, 0, 1 + random.nextInt(3)))
                    .subscribe(
                            result -> {
                                if (result instanceof AttemptResult.Granted granted) {
                                    granted(caller, granted, sent);
                                } else {
                                    waiting = caller;
                                    forget(caller);
                                }
                            },
                            e -> release(caller));
        }

        private void granted(Holder caller, AttemptResult.Granted granted, long sent) {
            long end = sent + granted.leaseTime().toNanos();
            if (!caller.equals(holder) || servers.nanos() - end >= 0) {
                release(caller); // too late to be of use
                return;
            }
            held = true;
            validUntil = end;
            grants++;
            if (granted.token() <= lastToken && !rough) {
                violations.add("D1: token " + granted.token() + " after " + lastToken);
            }
            lastToken = granted.token() + granted.tokens() - 1;
        }

        private void renew(Holder caller) {
            long sent = servers.nanos();
            quorum.renew(List.of(new Renewal(NAME, caller, LEASE)))
                    .subscribe(
                            result -> {
                                if (!caller.equals(holder) || !hasValidLease()) {
                                    return;
                                }
                                held = result instanceof RenewalResult.Renewed;
                                if (result instanceof RenewalResult.Renewed renewed) {
                                    validUntil = Math.max(
                                            validUntil,
                                            sent + renewed.leaseTime().toNanos());
                                }
                            },
                            e -> {});
        }

        private void release(Holder caller) {
            forget(caller);
            quorum.release(NAME, caller).subscribe(freed -> {}, e -> {});
        }

        private void forget(Holder caller) {
            if (caller.equals(holder)) {
                holder = null;
                held = false;
            }
        }
    }

    QuorumSimulation run() {
        for (int step = 0; step < STEPS; step++) {
            if (random.nextInt(4) == 0) {
                disturb();
            } else {
                clients.get(random.nextInt(clients.size())).act();
            }
            for (int millis = random.nextInt(30); millis >= 0; millis--) {
                servers.time.advanceTimeBy(Duration.ofMillis(1));
                check();
            }
        }
        settle();
        return this;
    }

    private void check() {
        if (clients.stream().filter(Client::hasValidLease).count() > 1) {
            overlaps++;
            if (!rough) {
                violations.add("B1: two clients have a valid lease");
            }
        }
    }

    private void disturb() {
        faults++;
        int server = random.nextInt(servers.servers.size());
        Client client = clients.get(random.nextInt(clients.size()));
        switch (random.nextInt(rough ? 6 : 4)) {
            case 0 -> clients.forEach(each -> each.links.forEach(FaultyLockBackend::heal));
            case 1 -> outage(random.nextBoolean() ? LockFault.loseReply() : LockFault.refuse(Kind.TRANSIENT));
            case 2, 3 -> client.links.get(server).next(OPERATIONS.get(random.nextInt(OPERATIONS.size())), fault());
            case 4 -> servers.clocks.get(server).step(LEASE);
            default -> servers.servers.get(server).forget();
        }
    }

    /** Applies the fault to a minority of the servers, for all clients. */
    private void outage(LockFault fault) {
        clients.forEach(each -> each.links.forEach(FaultyLockBackend::heal));
        int first = random.nextInt(servers.servers.size());
        for (int i = 0; i < servers.servers.size() / 2; i++) {
            int down = (first + i) % servers.servers.size();
            clients.forEach(each -> SimulatedServers.always(each.links.get(down), fault));
        }
    }

    private LockFault fault() {
        Duration delay = Duration.ofMillis(random.nextInt(200));
        return switch (random.nextInt(6)) {
            case 0 -> LockFault.loseReply();
            case 1 -> LockFault.breakOff();
            case 2 -> LockFault.duplicate();
            case 3 -> LockFault.repeatLater(delay);
            case 4 -> LockFault.delayReply(delay);
            default -> LockFault.delayRequest(delay);
        };
    }

    /** Heals all faults and releases all leases. The lock must then become free, and each client must get it. */
    private void settle() {
        clients.forEach(client -> {
            client.links.forEach(FaultyLockBackend::heal);
            if (client.holder != null) {
                client.release(client.holder);
            }
        });
        servers.time.advanceTimeBy(LEASE.multipliedBy(4));
        if (!servers.heldAt(NAME).isEmpty()) {
            violations.add("A1: the lock is still held at " + servers.heldAt(NAME));
        }
        for (Client client : clients) {
            int before = grants;
            client.act();
            servers.time.advanceTimeBy(LEASE);
            if (grants == before) {
                violations.add("the lock is free, and a client cannot take it");
            }
            client.release(client.holder == null ? new Holder(0, 0) : client.holder);
            servers.time.advanceTimeBy(LEASE);
        }
    }
}
