package io.reactivelock.operate;

import java.time.Instant;

/**
 * A recent revocation or rejected write. Its texts are untrusted. Immutable and thread-safe.
 *
 * @param at the time of the event, by the store's clock where it has one
 * @param kind the kind of the event
 * @param name the revoked lock, or the resource of the write
 * @param token the revoked or rejected token
 * @param actor the operator, or the client whose write was rejected
 * @param detail the operator's reason, or the fence that rejected the write
 */
public record LockEvent(Instant at, Kind kind, String name, long token, String actor, String detail) {
    /** The kinds of events. */
    public enum Kind {
        /** An operator revoked a grant. */
        REVOKED,
        /** A guard rejected a token. */
        REFUSED
    }
}
