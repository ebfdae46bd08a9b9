package io.reactivelock.etcd;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.api.KeyValue;
import io.reactivelock.Holder;
import java.time.Duration;

/**
 * The key of a holder or waiter.
 *
 * <p>A revocation marks the value, because a new key would be last in the queue. The mark is a plus sign, which sorts
 * before all digits, so that one comparison tells a live entry from a revoked or missing one.
 *
 * @param created the create revision, which orders the queue
 * @param modified the revision of the last change
 * @param lease the ID of the etcd lease
 * @param seconds the TTL of that lease
 * @param raised the token if it differs from the create revision, otherwise 0
 * @param revoked whether an operator has taken the lock from this holder
 */
record LockEntry(Holder holder, long created, long modified, long lease, long seconds, long raised, boolean revoked) {
    /** Sorts after each revoked value, and before all other values. */
    static final ByteString ABOVE_REVOKED = text("0");

    private static final String REVOKED = "+";

    /** The stored format adds this number of seconds to the TTL of a revoked entry. */
    private static final long REVOKED_OFFSET = 100_000_000;

    /** Parses an entry. Throws a permanent error for a foreign key. */
    static LockEntry of(String name, KeyValue stored) {
        String[] words = stored.getValue().toStringUtf8().split(" ", 2);
        boolean revoked = words[0].startsWith(REVOKED);
        try {
            if (stored.getLease() == 0) {
                throw new IllegalArgumentException("the key has no etcd lease");
            }
            return new LockEntry(
                    EtcdKeys.holder(stored.getKey()),
                    stored.getCreateRevision(),
                    stored.getModRevision(),
                    stored.getLease(),
                    Long.parseLong(words[0]) - (revoked ? REVOKED_OFFSET : 0),
                    words.length == 1 ? 0 : Long.parseLong(words[1]),
                    revoked);
        } catch (IllegalArgumentException e) {
            throw EtcdErrors.foreign(name, stored.getKey(), e);
        }
    }

    static ByteString text(Object value) {
        return ByteString.copyFromUtf8(value.toString());
    }

    static ByteString value(long seconds, long raised) {
        return text(raised == 0 ? seconds : seconds + " " + raised);
    }

    /** Returns the value of this entry after a revocation. */
    ByteString revokedValue() {
        return text(REVOKED).concat(value(REVOKED_OFFSET + seconds, raised));
    }

    /** Returns the requested lease time. etcd keeps the entry slightly longer. */
    Duration leaseTime() {
        return EtcdLease.leaseTime(seconds);
    }

    boolean lasts(Duration leaseTime) {
        return seconds == EtcdLease.seconds(leaseTime);
    }

    long token() {
        return raised == 0 ? created : raised;
    }
}
