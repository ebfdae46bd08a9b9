package io.reactivelock.etcd;

import io.etcd.jetcd.api.LeaseGrantRequest;
import io.etcd.jetcd.api.LeaseGrpc;
import io.etcd.jetcd.api.LeaseRevokeRequest;
import io.grpc.Status;
import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * The etcd leases of this client, one for each lock that it holds or waits for. Creating an etcd lease costs a
 * replicated write, so the lease of a released lock is reused while it is fresh. A lease that is not renewed expires on
 * the server.
 */
final class LeasePool {
    private static final int MAX_IDLE = 4_096;

    private final EtcdMembers members;
    private final KeepAlive keepAlive;
    private final ClientClock clock;
    private final Map<Holder, EtcdLease> byHolder = new ConcurrentHashMap<>();
    private final AtomicLong firstUsedAt = new AtomicLong();

    /**
     * The leases of writes that got no reply. Such a write can still arrive when the network heals, after its holder
     * has left, and would take the lock for nobody. It fails once its lease is revoked. (A14)
     */
    private final Map<EtcdLease, Holder> unanswered = new ConcurrentHashMap<>();

    /** The unused leases, newest first. Guarded by itself. */
    private final Deque<EtcdLease> idle = new ArrayDeque<>();

    LeasePool(EtcdMembers members, KeepAlive keepAlive, ClientClock clock) {
        this.members = members;
        this.keepAlive = keepAlive;
        this.clock = clock;
    }

    /** Returns an unused etcd lease that lasts at least for the lease time. */
    Mono<EtcdLease> take(String what, Duration leaseTime) {
        return Mono.defer(() -> {
            long seconds = EtcdLease.seconds(leaseTime);
            EtcdLease again = takeIdle(seconds);
            return again == null ? grant(what, seconds) : Mono.just(again);
        });
    }

    private @Nullable EtcdLease takeIdle(long seconds) {
        long now = clock.nanos();
        synchronized (idle) {
            for (Iterator<EtcdLease> leases = idle.iterator(); leases.hasNext(); ) {
                EtcdLease lease = leases.next();
                if (!lease.isFresh(now)) {
                    return null; // the remaining leases are older
                }
                if (lease.seconds == seconds) {
                    leases.remove();
                    return lease;
                }
            }
            return null;
        }
    }

    /** Creates an etcd lease without adding it to the pool. */
    Mono<EtcdLease> grant(String what, long seconds) {
        long sent = clock.nanos();
        LeaseGrantRequest request =
                LeaseGrantRequest.newBuilder().setTTL(seconds).build();
        return members.call(what, LeaseGrpc.getLeaseGrantMethod(), request)
                .map(granted -> new EtcdLease(granted.getID(), seconds, sent));
    }

    /** Returns the revision at which this client first used an etcd lease, or 0. */
    long firstUsedAt() {
        return firstUsedAt.get();
    }

    /** Returns the etcd lease of the holder's entry. */
    @Nullable
    EtcdLease of(Holder holder) {
        return byHolder.get(holder);
    }

    /**
     * Renews the etcd lease of one of this client's entries.
     *
     * @return whether the lease is still alive
     */
    Mono<Boolean> renew(String what, LockEntry own) {
        return Mono.defer(() -> {
            long sent = clock.nanos();
            unanswered.keySet().removeIf(lease -> lease.id == own.lease()); // an entry now depends on it
            return keepAlive.renew(what, Set.of(own.lease())).map(alive -> {
                if (alive.isEmpty()) {
                    return false;
                }
                // An unknown lease comes from a write that lost its reply.
                byHolder.compute(
                        own.holder(),
                        (holder, known) -> known != null && known.id == own.lease()
                                ? known.renewed(sent)
                                : new EtcdLease(own.lease(), own.seconds(), sent));
                return true;
            });
        });
    }

    /** Sends a write that creates an entry with an etcd lease. */
    <T> Mono<T> attaching(Mono<T> write, EtcdLease lease, Holder holder) {
        return write.doOnError(LockBackendException.class, error -> {
            if (error.isOutcomeUnknown()) {
                long now = clock.nanos();
                unanswered.keySet().removeIf(known -> known.left(now).isNegative()); // these need no revocation
                unanswered.put(lease, holder);
            }
        });
    }

    /** Keeps the holder's writes without a reply from taking effect later. After a failure, the next call does so. */
    Mono<Void> voidUnanswered(String what, Holder holder) {
        return Flux.fromIterable(unanswered.entrySet())
                .filter(known -> known.getValue().equals(holder))
                .map(Map.Entry::getKey)
                .concatMap(lease -> sendRevoke(lease.id).doOnSuccess(revoked -> unanswered.remove(lease)))
                .onErrorMap(e -> EtcdErrors.of(what, e).asUnknown())
                .then();
    }

    /** Assigns the lease to the holder's entry, and frees the previous lease. */
    void use(EtcdLease lease, Holder holder, long revision) {
        firstUsedAt.compareAndSet(0, revision);
        EtcdLease before = byHolder.put(holder, lease);
        if (before != null) {
            free(before);
        }
    }

    /** Frees the lease of a holder after its entry was deleted. */
    void free(Holder holder) {
        EtcdLease lease = byHolder.remove(holder);
        if (lease != null) {
            free(lease);
        }
    }

    /**
     * Lets the lease of a holder expire, because a revoked entry may depend on it. In the pool, another lock would keep
     * that entry alive, or {@link #close} would end it early. (O3)
     *
     * @return the lease, if the holder had one
     */
    @Nullable
    EtcdLease drop(Holder holder) {
        return byHolder.remove(holder);
    }

    /** Returns an unused lease to the pool. */
    void free(EtcdLease lease) {
        EtcdLease oldest = null;
        long now = clock.nanos();
        synchronized (idle) {
            if (lease.isFresh(now)) {
                idle.addFirst(lease);
            } else {
                idle.addLast(lease);
            }
            while (!idle.isEmpty() && idle.getLast().left(now).isNegative()) {
                idle.removeLast();
            }
            if (idle.size() > MAX_IDLE) {
                oldest = idle.removeLast();
            }
        }
        if (oldest != null) {
            revoke(oldest.id).subscribe();
        }
    }

    /**
     * Forgets a lease that has ended on the server.
     *
     * @return whether it was the lease of this holder's entry
     */
    boolean ended(long id, Holder holder) {
        EtcdLease lease = byHolder.get(holder);
        return lease != null && lease.id == id && byHolder.remove(holder, lease);
    }

    /** Revokes an unused lease. Failures are ignored, because the lease expires anyway. */
    Mono<Void> revoke(long lease) {
        return sendRevoke(lease).onErrorComplete();
    }

    /** Fails with the error of gRPC, unless the lease has ended already. */
    private Mono<Void> sendRevoke(long lease) {
        LeaseRevokeRequest request =
                LeaseRevokeRequest.newBuilder().setID(lease).build();
        return members.send(LeaseGrpc.getLeaseRevokeMethod(), request)
                .onErrorComplete(e -> Status.fromThrowable(e).getCode() == Status.Code.NOT_FOUND)
                .then();
    }

    /** Revokes the unused leases. A lease in use keeps its lock until it expires. */
    Mono<Void> close() {
        return Mono.defer(() -> {
            List<EtcdLease> unused;
            synchronized (idle) {
                unused = List.copyOf(idle);
                idle.clear();
            }
            return Flux.fromIterable(unused).flatMap(lease -> revoke(lease.id)).then();
        });
    }
}
