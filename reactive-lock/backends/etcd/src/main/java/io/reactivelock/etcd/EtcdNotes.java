package io.reactivelock.etcd;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.KeyValue;
import io.etcd.jetcd.api.TxnRequest;
import io.reactivelock.spi.LockNote;
import io.reactivelock.spi.LockNotes;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.TimeUnit;
import reactor.core.publisher.Mono;

/**
 * Stores each note in its own key, with its own etcd lease. etcd reports no time, so a note carries the time of the
 * client that wrote it.
 */
final class EtcdNotes implements LockNotes {
    private final EtcdMembers members;
    private final EtcdKeys keys;
    private final LeasePool leases;
    private final ClientClock clock;

    EtcdNotes(EtcdMembers members, EtcdKeys keys, LeasePool leases, ClientClock clock) {
        this.members = members;
        this.keys = keys;
        this.leases = leases;
        this.clock = clock;
    }

    /**
     * A stored note.
     *
     * @param modified the revision of its last change, or 0 if there is no note
     * @param lease its etcd lease
     */
    private record Stored(LockNote note, long modified, long lease) {
        private static final Stored NONE = new Stored(new LockNote(0, Instant.EPOCH, ""), 0, 0);

        /** Parses the token, the time in milliseconds, and the text. */
        static Stored of(String name, KeyValue stored) {
            String[] parts = stored.getValue().toStringUtf8().split(" ", 3);
            try {
                if (parts.length < 3) {
                    throw new IllegalArgumentException("the note has no text");
                }
                Instant since = Instant.ofEpochMilli(Long.parseLong(parts[1]));
                LockNote note = new LockNote(Long.parseLong(parts[0]), since, parts[2]);
                return new Stored(note, stored.getModRevision(), stored.getLease());
            } catch (IllegalArgumentException e) {
                throw EtcdErrors.foreign(name, stored.getKey(), e);
            }
        }
    }

    @Override
    public Mono<LockNote> read(String name) {
        return stored(name).map(Stored::note);
    }

    private Mono<Stored> stored(String name) {
        return members.call(name, KVGrpc.getRangeMethod(), TxnParts.range(keys.note(name), ByteString.EMPTY))
                .filter(answer -> answer.getKvsCount() > 0)
                .map(answer -> Stored.of(name, answer.getKvs(0)))
                .onErrorStop(); // G11: a malformed note is not an absent note
    }

    @Override
    public Mono<Boolean> write(String name, long token, String text, Duration kept) {
        return stored(name)
                .defaultIfEmpty(Stored.NONE)
                .flatMap(last -> last.note.token() > token
                        ? Mono.just(false)
                        : replace(name, last, text(last.note, token, text), kept)
                                .flatMap(written -> written ? Mono.just(true) : write(name, token, text, kept)));
    }

    private ByteString text(LockNote last, long token, String text) {
        long since = last.token() == token
                ? last.since().toEpochMilli()
                : clock.scheduler().now(TimeUnit.MILLISECONDS);
        return LockEntry.text(token + " " + since + " " + text);
    }

    /** Writes the note unless it has changed. Revokes the etcd lease that is left over, because its TTL can be long. */
    private Mono<Boolean> replace(String name, Stored last, ByteString value, Duration kept) {
        ByteString key = keys.note(name);
        return leases.grant(name, EtcdLease.wholeSeconds(kept)).flatMap(lease -> {
            TxnRequest unlessChanged = TxnRequest.newBuilder()
                    .addCompare(TxnParts.isUnchanged(key, last.modified))
                    .addSuccess(TxnParts.put(key, value, lease.id))
                    .build();
            return members.call(name, KVGrpc.getTxnMethod(), unlessChanged).flatMap(answer -> {
                long unused = answer.getSucceeded() ? last.lease : lease.id;
                return (unused == 0 ? Mono.empty() : leases.revoke(unused)).thenReturn(answer.getSucceeded());
            });
        });
    }
}
