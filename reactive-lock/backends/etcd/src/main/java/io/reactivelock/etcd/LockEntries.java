package io.reactivelock.etcd;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.api.Compare;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.KeyValue;
import io.etcd.jetcd.api.RequestOp;
import io.etcd.jetcd.api.TxnRequest;
import io.etcd.jetcd.api.TxnResponse;
import io.reactivelock.Holder;
import io.reactivelock.shared.internal.RecentSet;
import io.reactivelock.spi.Renewal;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;

/** Reads and writes the entries of locks. Each operation is atomic. */
final class LockEntries {
    private final EtcdMembers members;
    private final EtcdKeys keys;
    private final LeasePool leases;
    private final KeyWatches watches;

    /** Holders that have released successfully, so that a repeated release gets the same result. */
    private final RecentSet<Holder> released = new RecentSet<>(10_000);

    LockEntries(EtcdMembers members, EtcdKeys keys, LeasePool leases, KeyWatches watches) {
        this.members = members;
        this.keys = keys;
        this.leases = leases;
        this.watches = watches;
    }

    Mono<LockState> read(String name) {
        return members.call(name, KVGrpc.getRangeMethod(), TxnParts.range(keys.entries(name), keys.end(name)))
                .map(answer -> LockState.of(name, answer));
    }

    /**
     * Watches for the deletion of an entry.
     *
     * @param since a state that contains the entry
     */
    Disposable watch(LockState since, LockEntry entry, Consumer<KeyValue> gone) {
        ByteString key = keys.entry(since.name(), entry.holder());
        return watches.watch(key, ByteString.EMPTY, since.revision(), gone);
    }

    /**
     * Adds an entry if the lock has no holder and no waiters.
     *
     * @return the state of the lock afterwards
     */
    Mono<LockState> enterFree(String name, Holder holder, Duration leaseTime) {
        return write(name, holder, leaseTime, 0, true, TxnParts.areAbsent(keys.entries(name), keys.raised(name)));
    }

    /**
     * Adds an entry at the end of the queue. An existing entry keeps its place.
     *
     * @return the state of the lock afterwards
     */
    Mono<LockState> enterLast(String name, Holder holder, Duration leaseTime) {
        return write(name, holder, leaseTime, 0, true, TxnParts.isAbsent(keys.entry(name, holder)));
    }

    /**
     * Sets the lease time and the token of an entry, unless the entry or the raised token has changed since the read.
     *
     * @param raised the token if it must exceed the entry's create revision, otherwise 0
     * @return the state of the lock afterwards
     */
    Mono<LockState> change(LockState state, LockEntry own, Duration leaseTime, long raised) {
        return write(
                state.name(),
                own.holder(),
                leaseTime,
                raised,
                false,
                TxnParts.isUnchanged(keys.entry(state.name(), own.holder()), own.modified()),
                TxnParts.isUnchanged(keys.raised(state.name()), state.raisedAt()));
    }

    private Mono<LockState> write(
            String name, Holder holder, Duration leaseTime, long raised, boolean isNew, Compare... conditions) {
        return leases.take(name, leaseTime).flatMap(lease -> {
            RequestOp all = TxnParts.get(keys.entries(name), keys.end(name));
            TxnRequest.Builder request = put(name, holder, lease, raised).addAllCompare(List.of(conditions));
            Mono<TxnResponse> write = send(name, request.addSuccess(all).addFailure(all));
            return (isNew ? leases.attaching(write, lease, holder) : write).map(answer -> {
                settle(lease, holder, answer);
                return LockState.of(name, answer);
            });
        });
    }

    private TxnRequest.Builder put(String name, Holder holder, EtcdLease lease, long raised) {
        TxnRequest.Builder request = TxnRequest.newBuilder()
                .addSuccess(TxnParts.put(keys.entry(name, holder), LockEntry.value(lease.seconds, raised), lease.id))
                .addSuccess(TxnParts.put(keys.user(lease.id), LockEntry.text(holder), lease.id));
        return raised > 0 ? request.addSuccess(TxnParts.put(keys.raised(name), LockEntry.text(raised), 0)) : request;
    }

    /** Assigns the etcd lease to the holder if its entry was written, and frees the lease otherwise. */
    private void settle(EtcdLease lease, Holder holder, TxnResponse answer) {
        if (answer.getSucceeded()) {
            released.remove(holder);
            leases.use(lease, holder, answer.getHeader().getRevision());
        } else {
            leases.free(lease);
        }
    }

    /**
     * Deletes an entry, unless it is revoked. If the entry is missing but its user key exists, and {@link #remove} has
     * not taken the etcd lease from the holder, an earlier release deleted the entry and lost its reply.
     *
     * @return whether the entry existed until it was released
     */
    Mono<Boolean> release(String name, Holder holder) {
        return Mono.defer(() -> {
            EtcdLease lease = leases.of(holder);
            TxnRequest.Builder request = deletion(name, holder);
            if (lease != null) {
                request.addFailure(TxnParts.get(keys.user(lease.id)));
            }
            return send(name, request)
                    .map(answer -> {
                        if (answer.getSucceeded() || wasReleased(answer, holder)) {
                            leases.free(holder);
                            released.add(holder);
                        } else {
                            leases.drop(holder);
                        }
                        return released.contains(holder);
                    })
                    .delayUntil(wasReleased -> leases.voidUnanswered(name, holder));
        });
    }

    private boolean wasReleased(TxnResponse answer, Holder holder) {
        return leases.of(holder) != null
                && answer.getResponsesList().stream()
                        .flatMap(found -> found.getResponseRange().getKvsList().stream())
                        .anyMatch(user -> user.getValue().equals(LockEntry.text(holder)));
    }

    /**
     * Deletes the entry of a holder or waiter, unless it is revoked. The holder loses its etcd lease before the request
     * leaves, so that a release cannot mistake this deletion for its own. (C2)
     */
    Mono<Void> remove(String name, Holder holder) {
        return Mono.defer(() -> {
            EtcdLease lease = leases.drop(holder);
            return send(name, deletion(name, holder))
                    .doOnNext(answer -> {
                        if (answer.getSucceeded() && lease != null) {
                            leases.free(lease);
                        }
                    })
                    .then(Mono.defer(() -> leases.voidUnanswered(name, holder)));
        });
    }

    private TxnRequest.Builder deletion(String name, Holder holder) {
        ByteString entry = keys.entry(name, holder);
        return TxnRequest.newBuilder()
                .addCompare(TxnParts.isAbove(entry, LockEntry.ABOVE_REVOKED))
                .addSuccess(TxnParts.delete(entry));
    }

    /**
     * Reads the entries for a batch of renewals.
     *
     * @param renewals at most as many as fit into one etcd transaction
     * @return the entries that exist and are not revoked
     */
    Mono<Map<Renewal, LockEntry>> find(List<Renewal> renewals) {
        TxnRequest.Builder request = TxnRequest.newBuilder();
        renewals.forEach(due -> request.addSuccess(TxnParts.get(keys.entry(due.name(), due.holder()))));
        return send(renewals.get(0).name(), request).map(answer -> {
            Map<Renewal, LockEntry> found = new HashMap<>();
            for (int i = 0; i < renewals.size(); i++) {
                Renewal due = renewals.get(i);
                for (KeyValue stored : answer.getResponses(i).getResponseRange().getKvsList()) {
                    LockEntry entry = LockEntry.of(due.name(), stored);
                    if (!entry.revoked()) {
                        found.put(due, entry);
                    }
                }
            }
            return found;
        });
    }

    private Mono<TxnResponse> send(String name, TxnRequest.Builder request) {
        return members.call(name, KVGrpc.getTxnMethod(), request.build());
    }
}
