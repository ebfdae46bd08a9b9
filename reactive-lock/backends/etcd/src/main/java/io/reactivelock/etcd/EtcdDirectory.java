package io.reactivelock.etcd;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.LeaseGrpc;
import io.etcd.jetcd.api.LeaseTimeToLiveRequest;
import io.etcd.jetcd.api.LeaseTimeToLiveResponse;
import io.etcd.jetcd.api.TxnRequest;
import io.etcd.jetcd.api.TxnResponse;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.ListedWaiter;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.LockListing;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import reactor.core.publisher.Mono;

/**
 * Shows and revokes locks. A revocation marks the holder's {@link LockEntry entry}, and deletes its user key, which
 * tells the holder. The entry keeps its place and its etcd lease. The holder no longer renews or reuses that lease, so
 * the lock ends like the lock of a dead client. (O3)
 */
final class EtcdDirectory implements LockDirectory {
    private final EtcdMembers members;
    private final EtcdKeys keys;
    private final LockEntries entries;

    EtcdDirectory(EtcdMembers members, EtcdKeys keys, LockEntries entries) {
        this.members = members;
        this.keys = keys;
        this.entries = entries;
    }

    @Override
    public Mono<ListedLock> inspect(String name) {
        return queue(name)
                .flatMap(queue -> remaining(name, queue.get(0)).map(remaining -> listed(name, queue, remaining)))
                .onErrorStop(); // G11
    }

    /** Emits the holder and the waiters, or nothing for a free lock. */
    private Mono<List<LockEntry>> queue(String name) {
        return entries.read(name).map(LockState::entries).filter(queue -> !queue.isEmpty());
    }

    private Mono<Duration> remaining(String name, LockEntry entry) {
        Duration whole = Duration.ofSeconds(entry.seconds());
        if (entry.revoked()) {
            // A renewal that began before the revocation can still restart the etcd lease.
            return Mono.just(whole);
        }
        // etcd rounds down. A negative TTL means that the lease has ended since the read.
        return lease(name, entry, false)
                .map(lease -> lease.getTTL() < 0 ? whole : Duration.ofSeconds(lease.getTTL() + 1));
    }

    private Mono<LeaseTimeToLiveResponse> lease(String name, LockEntry entry, boolean withKeys) {
        LeaseTimeToLiveRequest request = LeaseTimeToLiveRequest.newBuilder()
                .setID(entry.lease())
                .setKeys(withKeys)
                .build();
        return members.call(name, LeaseGrpc.getLeaseTimeToLiveMethod(), request);
    }

    private static ListedLock listed(String name, List<LockEntry> queue, Duration remaining) {
        List<ListedWaiter> waiters = queue.stream()
                .skip(1)
                .limit(ListedLock.SHOWN_WAITERS)
                .map(waiter -> new ListedWaiter(waiter.holder(), null))
                .toList();
        return new ListedLock(name, 1, List.of(hold(queue.get(0), remaining)), queue.size() - 1L, waiters);
    }

    private static ListedHold hold(LockEntry entry, Duration remaining) {
        ListedHold hold = new ListedHold(entry.holder(), 1, entry.token(), remaining, null);
        return entry.revoked() ? new ListedHold(hold.standIn(), 1, entry.token(), remaining, null) : hold;
    }

    @Override
    public Optional<LockListing> listing() {
        return Optional.of(new EtcdListing(members, keys, this));
    }

    @Override
    public Mono<Boolean> revoke(String name, ListedHold hold) {
        return entryOf(name, hold)
                .flatMap(entry -> entry.revoked()
                        ? Mono.just(true)
                        : mark(name, entry).flatMap(marked -> marked ? Mono.just(true) : revoke(name, hold)))
                .defaultIfEmpty(false)
                .onErrorStop(); // G11
    }

    /** Emits the entry of this grant, revoked or not, or nothing if the grant has ended. */
    private Mono<LockEntry> entryOf(String name, ListedHold hold) {
        return queue(name)
                .map(queue -> queue.get(0))
                .filter(first -> first.token() == hold.token()
                        && hold(first, Duration.ZERO).standIn().equals(hold.standIn()));
    }

    /** Emits false if the entry has changed since its read, for example to raise its token. */
    private Mono<Boolean> mark(String name, LockEntry entry) {
        ByteString key = keys.entry(name, entry.holder());
        // The name of the user key contains a random client id, so only the etcd lease leads to it.
        return lease(name, entry, true).flatMap(lease -> {
            if (!lease.getKeysList().contains(key)) {
                return Mono.just(false);
            }
            TxnRequest.Builder request = unlessChanged(key, entry);
            request.addSuccess(TxnParts.put(key, entry.revokedValue(), entry.lease()));
            lease.getKeysList().stream()
                    .filter(keys::isUser)
                    .forEach(user -> request.addSuccess(TxnParts.delete(user)));
            return send(name, request);
        });
    }

    @Override
    public Mono<Void> release(String name, ListedHold hold) {
        return entryOf(name, hold)
                .filter(LockEntry::revoked)
                .flatMap(entry -> {
                    ByteString key = keys.entry(name, entry.holder());
                    return send(name, unlessChanged(key, entry).addSuccess(TxnParts.delete(key)));
                })
                .then()
                .onErrorStop(); // G11
    }

    private static TxnRequest.Builder unlessChanged(ByteString key, LockEntry entry) {
        return TxnRequest.newBuilder().addCompare(TxnParts.isUnchanged(key, entry.modified()));
    }

    private Mono<Boolean> send(String name, TxnRequest.Builder request) {
        return members.call(name, KVGrpc.getTxnMethod(), request.build()).map(TxnResponse::getSucceeded);
    }
}
