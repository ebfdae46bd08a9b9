package io.reactivelock.etcd;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RangeResponse;
import io.reactivelock.shared.internal.Texts;
import io.reactivelock.spi.ListedPage;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.LockListing;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Walks through the keys in their order. A cursor is the next key without the common start, so that no cursor leads to
 * other keys.
 */
final class EtcdListing implements LockListing {
    private static final int KEYS_PER_STEP = 100;
    private static final int READS_AT_ONCE = 8;

    /** Follows the user keys, and precedes every character of a lock name. */
    private static final ByteString FIRST = ByteString.copyFrom(new byte[] {1});

    /** Never occurs in UTF-8. */
    private static final ByteString LAST = ByteString.copyFrom(new byte[] {-1});

    private static final ByteString NEXT = ByteString.copyFrom(new byte[] {0});

    private final EtcdMembers members;
    private final EtcdKeys keys;
    private final LockDirectory directory;

    EtcdListing(EtcdMembers members, EtcdKeys keys, LockDirectory directory) {
        this.members = members;
        this.keys = keys;
        this.directory = directory;
    }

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
                        .flatMapSequential(
                                name -> directory.inspect(name).onErrorComplete(EtcdErrors::isForeign), READS_AT_ONCE)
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
}
