package io.reactivelock.fencing.internal.postgresql;

import static io.reactivelock.fencing.FencingGuardException.excerpt;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.internal.fence.FenceLimits;
import io.reactivelock.fencing.internal.fence.FenceReader;
import io.reactivelock.fencing.internal.session.FenceCall;
import io.reactivelock.fencing.postgresql.internal.PostgresNames;
import java.util.List;

/**
 * The calls behind {@link FencingGuard#fenceOff} and {@link FencingGuard#highestToken}. Send them in
 * auto-commit. {@code fenceOff}, {@code highestToken} and {@code blocker} use no function of the schema, so they need
 * no upgrade. The methods send nothing, and throw immediately for invalid arguments. Thread-safe.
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
    static FenceCall endStuck(String resource, FencingToken token) {
        return new FenceCall("search for a stuck holder", END_STUCK, 0, List.of(resource, token.value()));
    }

    /** Rejects all tokens up to a value. The update count is 1, or 0 if the resource has no committed fence. */
    static FenceCall fenceOff(String resource, long upTo, FencingGuardOptions options) {
        PostgresNames.requireName("resource", resource);
        if (upTo < 1 || upTo > FenceLimits.MAX_TOKEN) {
            throw new IllegalArgumentException("upTo must be 1 to " + FenceLimits.MAX_TOKEN + ", but was " + upTo);
        }
        int lockTimeoutMillis = (int) options.lockTimeout().toMillis();
        return new FenceCall(
                "fenceOff of resource '" + excerpt(resource) + "' up to token " + upTo,
                FENCE_OFF,
                0,
                List.of(resource, upTo, lockTimeoutMillis));
    }

    /** Reads a fence as a text for {@link FenceReader#token}. It waits for no row lock, and fails on a standby. */
    static FenceCall highestToken(String resource) {
        PostgresNames.requireName("resource", resource);
        return new FenceCall("highestToken of resource '" + excerpt(resource) + "'", HIGHEST, 0, List.of(resource));
    }

    /** Describes the session that locks a fence, for {@link #blocked}. */
    static FenceCall blocker(String resource) {
        return new FenceCall("search for the blocking session", BLOCKER, 0, List.of(resource));
    }

    /** Explains the lock timeout of {@link #fenceOff}. The blocker is empty if its session is unknown. */
    static FencingGuardException blocked(FenceCall call, String blocker, Throwable timeout) {
        Throwable cause = timeout.getCause();
        // an entered transaction locks no row, and only the server's message names its session and the remedy
        String remedy = blocker.isEmpty()
                ? (cause == null ? "" : " (" + cause.getMessage() + ")")
                : ", or terminate its session (" + blocker + ")";
        return new FencingGuardException(
                Kind.TRANSIENT,
                call.what() + ": a transaction on this resource outlasted the lock timeout; try again" + remedy,
                cause);
    }
}
