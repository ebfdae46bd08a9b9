package io.reactivelock.conformance;

import io.reactivelock.Lease;
import io.reactivelock.LeaseLoss;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockObserver;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.PgBouncer;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.TcpFaults.Cut;
import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** The environment of a subject: a lock store that a scenario controls, and a real database behind a proxy. */
public final class Fixture implements AutoCloseable {
    /** The silence limit in the scenario of a dead connection. An application that starts only once always has it. */
    public static final Duration SILENCE_LIMIT = Duration.ofSeconds(30);

    static final FencingGuardOptions PATIENT = FencingGuardOptions.defaults()
            .cleanupAge(Duration.ZERO)
            .replyTimeout(Patience.LIMIT.multipliedBy(3))
            .lockTimeout(Patience.LIMIT.multipliedBy(2))
            .idleInTransactionTimeout(Duration.ofHours(1));

    private static final Map<Server, Fixture> SHARED = new EnumMap<>(Server.class);

    final Bank bank;
    final TcpProxy proxy;
    final InMemoryLockBackend store = InMemoryLockBackend.create();
    final ReleaseReplies releaseReplies = new ReleaseReplies(store);
    final LockClient locks;

    private final Set<String> lost = ConcurrentHashMap.newKeySet();
    private final boolean isShared;

    private final @Nullable PgBouncer pooler;

    private Fixture(Server server, boolean isShared, boolean hasPooler) {
        this.isShared = isShared;
        this.bank = Bank.on(server);
        this.pooler = hasPooler ? PgBouncer.startForDatabase(PostgresServer.shared(), bank.address.database()) : null;
        this.proxy = pooler == null
                ? TcpProxy.to(bank.address.host(), bank.address.port())
                : TcpProxy.to("127.0.0.1", pooler.port());
        this.locks =
                LockClient.create(releaseReplies, LockClientOptions.defaults().observer(new LockObserver() {
                    @Override
                    public void leaseLost(Lease lease, LeaseLoss loss, Duration held) {
                        lost.add(lease.name());
                    }
                }));
    }

    /** Returns a fixture for one scenario. */
    public static Fixture on(Server server) {
        return new Fixture(server, false, false);
    }

    /** Returns a fixture for one scenario, whose subject reaches PostgreSQL through PgBouncer in transaction mode. */
    static Fixture behindPgBouncer() {
        return new Fixture(Server.POSTGRESQL, false, true);
    }

    /** Returns the fixture of an application that starts only once. Its scenarios must run one at a time. */
    public static synchronized Fixture shared(Server server) {
        return SHARED.computeIfAbsent(server, key -> new Fixture(key, true, false));
    }

    public Environment environment() {
        return new Environment(bank.address.at(proxy.host(), proxy.port(), pooler != null), locks, PATIENT);
    }

    /** Ends the subject's lease in the store, and waits until its client knows. */
    void endLease(Account account) {
        store.endLease(account.name());
        Patience.until("the client has noticed the loss", () -> lost.contains(account.name()));
    }

    void cutConnections() {
        proxy.cut(Cut.RESET);
        proxy.heal();
    }

    /** Changes the database's default isolation level, and makes an application that starts only once open new sessions. */
    void setSerializableDefault(boolean isSerializable) {
        bank.setSerializableDefault(isSerializable);
        if (isShared) {
            cutConnections();
        }
    }

    /** Returns how often the database has replied to new requests during an action. */
    int roundTripsOf(Runnable action) {
        Set<Long> requestBytes = ConcurrentHashMap.newKeySet();
        CompletableFuture<Void> end = new CompletableFuture<>();
        onEachReplyUntil(end, () -> requestBytes.add(proxy.requestBytes()));
        action.run();
        end.complete(null);
        return requestBytes.size();
    }

    /**
     * Holds back the first reply that arrives after the condition has become true, and all later ones. The proxy
     * forwards a reply only after this check, so the reply to a commit cannot pass if the condition sees that commit.
     */
    CompletableFuture<Void> holdRepliesOnce(BooleanSupplier condition) {
        CompletableFuture<Void> held = new CompletableFuture<>();
        onEachReplyUntil(held, () -> {
            if (condition.getAsBoolean()) {
                proxy.holdReplies();
                held.complete(null);
            }
        });
        return held;
    }

    private void onEachReplyUntil(CompletableFuture<Void> end, Runnable action) {
        proxy.whenReplyBytes(proxy.replyBytes() + 1).subscribe(null, end::completeExceptionally, () -> {
            if (!end.isDone()) {
                onEachReplyUntil(end, action);
                action.run();
            }
        });
    }

    @Override
    public void close() {
        proxy.heal();
        releaseReplies.resume();
        if (!isShared) {
            locks.close().block(Patience.LIMIT);
            proxy.close();
        }
        if (pooler != null) {
            pooler.close();
        }
    }
}
