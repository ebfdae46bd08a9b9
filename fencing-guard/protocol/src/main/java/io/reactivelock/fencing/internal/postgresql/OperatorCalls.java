package io.reactivelock.fencing.internal.postgresql;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.internal.fence.FenceReader;
import io.reactivelock.fencing.internal.session.Sql;
import java.util.List;

/**
 * The calls behind {@link FencingGuard#fenceOff} and {@link FencingGuard#highestToken}. Send them in
 * auto-commit. {@code fenceOff}, {@code highestToken} and {@code blocker} use no function of the schema, so they need
 * no upgrade. The methods send nothing. Thread-safe.
 */
final class OperatorCalls {
    private static final String OF_RESOURCE = " WHERE resource OPERATOR(pg_catalog.=) $1::pg_catalog.text";
    private static final String UP_TO = "$2::pg_catalog.int8";
    private static final String IF_HIGHER = "CASE WHEN token OPERATOR(pg_catalog.>) " + UP_TO + " THEN ";

    /**
     * Rewrites a higher fence unchanged. The update count then tells whether the fence exists, even if it was advanced
     * or deleted during the wait, and the commit waits for a synchronous standby in each case.
     */
    private static final String FENCE_OFF = "UPDATE fencing_guard SET token = " + IF_HIGHER + "token ELSE " + UP_TO
            + " END, holder = " + IF_HIGHER + "holder ELSE '" + FencingGuard.NOBODY + "' END, advanced_at = "
            + IF_HIGHER + "advanced_at ELSE pg_catalog.now() END" + OF_RESOURCE
            + " AND " + FenceSql.limitLockWaits("$3::pg_catalog.int4::pg_catalog.text");

    /** A standby cannot assign a transaction id, so it fails as it does for a write. */
    private static final String HIGHEST = "SELECT CASE WHEN pg_catalog.pg_is_in_recovery()"
            + " THEN pg_catalog.pg_current_xact_id()::pg_catalog.text"
            + " ELSE coalesce((SELECT pg_catalog.concat(token, '@', holder) FROM fencing_guard" + OF_RESOURCE
            + "), '') END";

    /** The row's xmax is the transaction that locks it. Every role may read these columns. */
    private static final String BLOCKER = "SELECT coalesce((SELECT"
            + " pg_catalog.format('pid %s, user %L, application %L', pid, usename, application_name)"
            + " FROM pg_catalog.pg_stat_activity WHERE backend_xid OPERATOR(pg_catalog.=)"
            + " (SELECT xmax FROM fencing_guard" + OF_RESOURCE + ") LIMIT 1), '')";

    private static final String END_STUCK =
            "SELECT fencing_guard_end_stuck_v1($1::pg_catalog.text, $2::pg_catalog.int8)";

    private OperatorCalls() {}

    /**
     * Terminates an earlier holder's session, if it has locked the fence and has stopped in the middle of a request or
     * a reply. A warning names that session. Only a holder whose lease is valid may send the call. It terminates no
     * session if the database has the routine {@code fencing_guard_ends_no_session()}.
     */
    static Sql endStuck(String resource, FencingToken token) {
        return new Sql(END_STUCK, List.of(resource, token.value()), false);
    }

    /** Rejects all tokens up to a value. The update count is 1, or 0 if the resource has no committed fence. */
    static Sql fenceOff(String resource, long upTo, int lockTimeoutMillis) {
        return new Sql(FENCE_OFF, List.of(resource, upTo, lockTimeoutMillis), false);
    }

    /** Reads a fence as a text for {@link FenceReader#token}. It waits for no row lock, and fails on a standby. */
    static Sql highestToken(String resource) {
        return new Sql(HIGHEST, List.of(resource), false);
    }

    /** Describes the session that locks a fence, for {@link #blocked}. */
    static Sql blocker(String resource) {
        return new Sql(BLOCKER, List.of(resource), false);
    }

    /** Explains the lock timeout of {@link #fenceOff}. The blocker is empty if its session is unknown. */
    static FencingGuardException blocked(String description, String blocker, Throwable timeout) {
        Throwable cause = timeout.getCause();
        // an entered transaction locks no row, and only the server's message names its session and the remedy
        String remedy = blocker.isEmpty()
                ? (cause == null ? "" : " (" + cause.getMessage() + ")")
                : ", or terminate its session (" + blocker + ")";
        return new FencingGuardException(
                Kind.TRANSIENT,
                description + ": a transaction on this resource outlasted the lock timeout; try again" + remedy,
                cause);
    }
}
