package io.reactivelock.fencing.internal.postgresql;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.internal.fence.Due;
import io.reactivelock.shared.internal.tokens.KnownTokens;
import java.util.List;
import java.util.SortedMap;

/**
 * Builds the request with which a fenced transaction starts. It has two transactions, and the server stops at the first
 * error. Each request has its own instance. Not thread-safe. (E2)
 *
 * <pre>
 * BEGIN ISOLATION LEVEL READ COMMITTED; CALL advance(...); COMMIT;   only for the advances that are due
 * BEGIN; CALL enter(...); CALL lock(...)
 * </pre>
 */
final class OpeningRequest {
    /** A routine as a procedure, which needs no plan, and as a function, which is cheaper if it is prepared. */
    private record Routine(String call, String query) {
        static Routine of(String name, String arguments) {
            return new Routine(
                    "CALL fencing_guard3_" + name + "_v1(" + arguments + ")",
                    "SELECT WHERE fencing_guard_" + name + "_prepared_v1(" + arguments + ") ISNULL");
        }
    }

    private static final String LEASE_AND_TIMEOUT = ParameterRewriter.LEASE + ", $4::pg_catalog.int4";
    private static final Routine ADVANCE = Routine.of("advance", LEASE_AND_TIMEOUT + ", true");
    private static final Routine ADVANCE_UNFLUSHED = Routine.of("advance", LEASE_AND_TIMEOUT + ", false");
    private static final Routine ENTER = Routine.of("enter", ParameterRewriter.LEASE);
    private static final Routine LOCK = Routine.of("lock", ParameterRewriter.LEASE_AND_TIMEOUTS);
    private static final String SHARE =
            "SELECT WHERE fencing_guard_share_v2($1::pg_catalog.text, $2::pg_catalog.int8, %s) ISNULL";
    private static final String SHARE_ALWAYS = SHARE.formatted(true);
    private static final String SHARE_AFTER_WRITE = SHARE.formatted(false);

    private final PostgresScript script = new PostgresScript();
    private final int lockTimeoutMillis;
    private final boolean usesCalls;

    OpeningRequest(int lockTimeoutMillis, boolean usesCalls) {
        this.lockTimeoutMillis = lockTimeoutMillis;
        this.usesCalls = usesCalls;
    }

    OpeningRequest add(String statement) {
        script.add(statement);
        return this;
    }

    private void add(Routine routine, List<Object> parameters) {
        script.add(usesCalls ? routine.call() : routine.query(), parameters);
    }

    /** Adds a complete transaction that advances the due fences, or nothing if there are none. */
    OpeningRequest advance(String begin, Due due) {
        if (due.isEmpty()) {
            return this;
        }
        script.add(begin);
        due.tokens()
                .forEach((resource, token) -> add(
                        due.flushes() ? ADVANCE : ADVANCE_UNFLUSHED,
                        FenceSql.values(resource, token, lockTimeoutMillis)));
        return add("COMMIT");
    }

    /** Adds the entry check of each exclusive lease, and the check of each shared one that follows a write. */
    OpeningRequest enter(SortedMap<String, FencingToken> tokens) {
        tokens.forEach((resource, token) -> {
            if (KnownTokens.isShared(token)) {
                script.add(SHARE_AFTER_WRITE, List.of(resource, token.value()));
            } else {
                add(ENTER, FenceSql.values(resource, token));
            }
        });
        return this;
    }

    /** Adds the check of each shared lease, whether or not the transaction has written. */
    OpeningRequest share(SortedMap<String, FencingToken> tokens) {
        tokens.forEach((resource, token) -> script.add(SHARE_ALWAYS, List.of(resource, token.value())));
        return this;
    }

    /** Adds the lock of a fence that must have exactly its token, with the parameters of a check. */
    void lock(List<Object> values) {
        add(LOCK, values);
    }

    PostgresScript script() {
        return script;
    }
}
