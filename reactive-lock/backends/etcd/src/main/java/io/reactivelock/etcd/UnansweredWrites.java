package io.reactivelock.etcd;

import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * The etcd leases of writes that got no reply. Such a write can still arrive when the network heals, after its holder has
 * left, and would take the lock for nobody. It fails once its etcd lease is revoked. (A14)
 */
final class UnansweredWrites {

    private final ClientClock clock;
    private final Map<EtcdLease, Holder> leases = new ConcurrentHashMap<>();

    UnansweredWrites(ClientClock clock) {
        this.clock = clock;
    }

    /** Remembers the etcd lease of a write if its outcome is unknown. An expired one needs no revocation. */
    <T> Mono<T> watch(Mono<T> write, EtcdLease lease, Holder holder) {
        return write.doOnError(LockBackendException.class, error -> {
            if (error.isOutcomeUnknown()) {
                long now = clock.nanos();
                leases.keySet().removeIf(known -> known.left(now).isNegative());
                leases.put(lease, holder);
            }
        });
    }

    /** Forgets an etcd lease whose write has arrived, because an entry now depends on it. */
    void arrived(long lease) {
        leases.keySet().removeIf(known -> known.id == lease);
    }

    /** Revokes the etcd leases of a holder. After a failure, they stay for the next call. */
    Mono<Void> voidAll(Holder holder, Function<EtcdLease, Mono<Void>> revoke) {
        return leases.isEmpty()
                ? Mono.empty()
                : Flux.fromIterable(leases.entrySet())
                        .filter(known -> known.getValue().equals(holder))
                        .map(Map.Entry::getKey)
                        .concatMap(lease -> revoke.apply(lease).doOnSuccess(revoked -> leases.remove(lease)))
                        .then();
    }
}
