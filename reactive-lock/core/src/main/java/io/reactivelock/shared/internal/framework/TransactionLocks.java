package io.reactivelock.shared.internal.framework;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.LockTimeoutException;
import io.reactivelock.Permits;
import io.reactivelock.shared.internal.Shares;
import io.reactivelock.shared.internal.tokens.KnownTokens;
import io.reactivelock.shared.internal.tokens.TokenState;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.Loggers;

/**
 * The locks that were taken inside one transaction of a framework. Each is released when both the transaction and the
 * calls under that lock have ended. Thread-safe, because a transaction can time out on another thread. (A23)
 */
public final class TransactionLocks {
    /** A server may keep a lock for each name until the commit, in a table that all its sessions share. */
    private static final int MAX_LOCKS = 100;

    private static final int MAX_NAMES_IN_MESSAGE = 10;

    // Guarded by this
    private final List<Kept> locks = new ArrayList<>(1);
    private boolean hasEnded;

    /** @param users the running calls, and one for the transaction */
    private record Kept(String name, Lease lease, Permits permits, AtomicInteger users) {
        boolean leave() {
            return users.decrementAndGet() == 0;
        }
    }

    /**
     * Tells the guards that a new lease belongs to a transaction. It must precede the advance.
     *
     * @param isTest whether that is the transaction around a test, whose snapshot may be older than the lock
     */
    public static void announce(Lease lease, LockClient client, boolean isTest) {
        if (!lease.isReentry()) {
            KnownTokens.keepWith(lease.token());
            KnownTokens.track(lease.token()).keeper = new TokenState.Keeper(isTest, client.whenClosing());
        }
    }

    /** Returns whether the transaction around a test keeps a lease. Its calls have separate ones in production. */
    public static boolean isOfTest(Lease lease) {
        TokenState.Keeper keeper = KnownTokens.keeperOf(lease.token());
        return keeper != null && keeper.isTest();
    }

    /**
     * Returns the lease that serves a request, or null if the transaction does not have that lock.
     *
     * @throws IllegalStateException if it has fewer permits of that name
     */
    public synchronized @Nullable Lease find(LockRequest request) {
        Permits wanted = request.permits().orElse(Permits.LOCK);
        for (Kept kept : locks) {
            if (kept.name().equals(request.name())) {
                if (!Shares.covers(kept.permits(), wanted) && !isOfTest(kept.lease())) {
                    throw new IllegalStateException(
                            "lock '" + request.name() + "' is held with other permits until this"
                                    + " transaction ends, so the call would wait for itself; request the most that the"
                                    + " transaction needs in its first call");
                }
                return kept.lease();
            }
        }
        return null;
    }

    /** Throws if the transaction cannot take one more lock. */
    public synchronized void requireRoom(LockRequest request) {
        if (locks.size() >= MAX_LOCKS) {
            throw new IllegalStateException("lock '" + request.name() + "' is taken inside a transaction that already"
                    + " keeps " + MAX_LOCKS + " locks until it ends; commit in between, or use one coarser lock");
        }
    }

    /**
     * Keeps a lease for a call, and until the transaction ends.
     *
     * @return the action that ends the call's use. The caller must release the lease if it returns true
     */
    public synchronized BooleanSupplier keep(LockRequest request, Lease lease) {
        if (hasEnded) {
            return () -> true;
        }
        Kept kept = locks.stream()
                .filter(known -> known.lease().equals(lease))
                .findAny()
                .orElse(null);
        if (kept == null) {
            kept = new Kept(request.name(), lease, request.permits().orElse(Permits.LOCK), new AtomicInteger(1));
            locks.add(kept);
        }
        kept.users().incrementAndGet();
        return kept::leave;
    }

    /** Forgets a lease under which nothing has run, and which the caller releases. */
    public synchronized void drop(Lease lease) {
        locks.removeIf(kept -> kept.lease().equals(lease));
    }

    /** Adds the transaction's locks to a timeout, because no database detects a deadlock among them. */
    public synchronized LockTimeoutException explain(LockTimeoutException timeout) {
        if (locks.isEmpty()) {
            return timeout;
        }
        List<String> names =
                locks.stream().limit(MAX_NAMES_IN_MESSAGE).map(Kept::name).toList();
        return new LockTimeoutException(
                timeout.lockName(),
                timeout.waitTime(),
                timeout.heldFor().orElse(null),
                "held by another holder, who may be waiting for a lock that this transaction keeps until it ends: "
                        + names + (names.size() < locks.size() ? " and more" : "")
                        + "; take several locks in one call, or in the order of their names");
    }

    /** Fails unless each lease is valid. Before a commit, this also protects a transaction that no guard checks. */
    public Mono<Void> requireHeld() {
        return Flux.defer(() -> Flux.fromIterable(leases()))
                .filter(lease -> !lease.isValid())
                .concatMap(lease -> lease.failIfLost()
                        .then(Mono.error(() -> new IllegalStateException("lock '" + lease.name() + "' was released"
                                + " before the commit of its transaction; leave the release to that transaction"))))
                .then();
    }

    private synchronized List<Lease> leases() {
        return locks.stream().map(Kept::lease).toList();
    }

    /** Releases the locks together, so that a silent store delays the caller only once. A failure is only logged. */
    public Mono<Void> end() {
        return Mono.defer(() ->
                Mono.when(leaveAll().stream().map(TransactionLocks::release).toList()));
    }

    private synchronized List<Lease> leaveAll() {
        hasEnded = true;
        List<Lease> unused = locks.stream().filter(Kept::leave).map(Kept::lease).toList();
        locks.clear();
        return unused;
    }

    private static Mono<Boolean> release(Lease lease) {
        return lease.release()
                .doOnError(e -> Loggers.getLogger(LockClient.class)
                        .warn(
                                "A transaction has ended, but lock '" + lease.name()
                                        + "' could not be released; it expires after its lease time",
                                e))
                .onErrorComplete();
    }
}
