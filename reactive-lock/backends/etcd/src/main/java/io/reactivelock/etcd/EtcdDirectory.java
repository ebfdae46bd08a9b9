package io.reactivelock.etcd;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.LeaseGrpc;
import io.etcd.jetcd.api.LeaseTimeToLiveRequest;
import io.etcd.jetcd.api.LeaseTimeToLiveResponse;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RangeResponse;
import io.etcd.jetcd.api.TxnRequest;
import io.etcd.jetcd.api.TxnResponse;
import io.reactivelock.shared.internal.Texts;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.ListedPage;
import io.reactivelock.spi.ListedWaiter;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.LockListing;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Lists and revokes locks. A revocation marks the holder's {@link LockEntry entry}, and deletes its user key, which
 * tells the holder. The entry keeps its place and its etcd lease. The holder no longer renews or reuses that lease, so
 * the lock ends like the lock of a dead client. (O3)
 */
final class EtcdDirectory implements LockDirectory, LockListing {
    private static final int KEYS_PER_STEP = 100;
    private static final int READS_AT_ONCE = 8;

    /** Follows the user keys, and precedes every character of a lock name. */
    private static final ByteString FIRST = ByteString.copyFrom(new byte[] {1});

    /** Never occurs in UTF-8. */
    private static final ByteString LAST = ByteString.copyFrom(new byte[] {-1});

    private static final ByteString NEXT = ByteString.copyFrom(new byte[] {0});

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
        return Optional.of(this);
    }

    /**
     * Walks through the keys in their order. A cursor is the next key without the common start, so that no cursor leads
     * to other keys.
     */
    @Override
    public Mono<ListedPage> list(String prefix, @Nullable String cursor) {
        ByteString start = keys.startingWith(prefix);
        ByteString from = cursor != null ? start.concat(parse(cursor)) : prefix.isEmpty() ? start.concat(FIRST) : start;
        RangeRequest request = TxnParts.range(from, start.concat(LAST)).toBuilder()
                .setKeysOnly(true)
                .setLimit(KEYS_PER_STEP)
                .build();
        return members.call("list", KVGrpc.getRangeMethod(), request)
                .flatMap(found -> Flux.fromIterable(found.getKvsList())
                        .mapNotNull(stored -> keys.lockName(stored.getKey()))
                        .filter(name -> name.startsWith(prefix))
                        .distinct()
                        // One foreign key must not hide all other locks.
                        .flatMapSequential(name -> inspect(name).onErrorComplete(EtcdErrors::isForeign), READS_AT_ONCE)
                        .collectList()
                        .map(locks -> new ListedPage(locks, next(start, found))))
                .onErrorStop(); // G11
    }

    private static ByteString parse(String cursor) {
        try {
            return ByteString.copyFrom(HexFormat.of().parseHex(cursor));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "cursor must come from the previous step, but was " + Texts.quoted(cursor), e);
        }
    }

    /** Skips the remaining entries of the step's last lock, because the step has read that lock whole. */
    private @Nullable String next(ByteString start, RangeResponse found) {
        if (!found.getMore()) {
            return null;
        }
        ByteString last = found.getKvs(found.getKvsCount() - 1).getKey();
        String name = keys.lockName(last);
        ByteString next = name != null && keys.raised(name).startsWith(start) ? keys.raised(name) : last.concat(NEXT);
        return HexFormat.of().formatHex(next.substring(start.size()).toByteArray());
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
