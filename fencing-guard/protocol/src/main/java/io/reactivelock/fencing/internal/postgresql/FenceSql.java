package io.reactivelock.fencing.internal.postgresql;

import static io.reactivelock.fencing.internal.postgresql.ParameterRewriter.LEASE;
import static io.reactivelock.fencing.internal.postgresql.ParameterRewriter.LEASE_AND_TIMEOUTS;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.internal.fence.Fences;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;

/** The SQL that the guard sends to PostgreSQL, independent of the driver. */
final class FenceSql {
    /*
     * Every argument of a function has a cast and every operator names its schema. Otherwise another user's overload in
     * a schema of the search_path could match better and be called.
     */

    /** The routines that this release calls, in the format of {@code regprocedure}. */
    static final String ROUTINES = """
            fencing_guard3_advance_v1(text,int8,text,int4,bool)
            fencing_guard_advance_prepared_v1(text,int8,text,int4,bool)
            fencing_guard_check_v1(text,int8,text,int4,int4)
            fencing_guard_check_once_v1(text,int8,text,text,int4,int4)
            fencing_guard_confirm_v1(text,int8,text)
            fencing_guard_end_stuck_v1(text,int8)
            fencing_guard_enforce(regclass,text,int4)
            fencing_guard3_enter_v1(text,int8,text)
            fencing_guard_enter_prepared_v1(text,int8,text)
            fencing_guard_enter_session_v2(text,int8,text,int4)
            fencing_guard_explain_refusal_v1(text,int8,text)
            fencing_guard_forget(interval,int4)
            fencing_guard_leave_session_v1(text)
            fencing_guard_lift(regclass,int4)
            fencing_guard3_lock_v1(text,int8,text,int4,int4)
            fencing_guard_lock_prepared_v1(text,int8,text,int4,int4)
            fencing_guard_once_v1(text,text,int8,int4)
            fencing_guard_open_v1(int4,int4)
            fencing_guard_operation_name(text)
            fencing_guard_refused_v1(text,int8,text)
            fencing_guard_remember_v1(text,text,text)
            fencing_guard_share_v2(text,int8,bool)
            fencing_guard3_still_passed_v1()
            fencing_guard_try_advance_v2(text,int8,text)""".replaceAll("(?<=[(,])(?=\\w)", "pg_catalog.");

    /**
     * Fails like a normal call if a table or function is missing. Takes table names and signatures. They are
     * parameters because a prepared statement would not resolve constants again.
     */
    static final String VERIFY = "SELECT"
            + " (SELECT pg_catalog.count(found::pg_catalog.regclass)"
            + " FROM pg_catalog.unnest($1::pg_catalog.text[]) AS found),"
            + " (SELECT pg_catalog.count(found::pg_catalog.regprocedure)"
            + " FROM pg_catalog.unnest($2::pg_catalog.text[]) AS found)";

    /**
     * Confirms the token and advances in one statement, so that no crash can come between the two. Parameters:
     * resource, token, holder, lock timeout in milliseconds.
     */
    static final String REPEAT_ADVANCE = "SELECT CASE WHEN fencing_guard_confirm_v1(" + LEASE + ") IS NOT NULL"
            + " THEN (SELECT fencing_guard_advance_prepared_v1(" + LEASE + ", $4::pg_catalog.int4, true)) END";

    /**
     * Advances without waiting for any holder. Stops at the first resource that is locked, is entered or rejects its
     * token, and returns the number of advanced resources. The first row sets the lock timeout, for waits on concurrent
     * first advances. Parameters: arrays of resources, tokens and holders, and the lock timeout in milliseconds.
     */
    static final String ADVANCE_SOME = "WITH RECURSIVE step (place, passed) AS (SELECT 0, "
            + limitLockWaits("$4::pg_catalog.int4::pg_catalog.text")
            + " UNION ALL SELECT place OPERATOR(pg_catalog.+) 1, fencing_guard_try_advance_v2("
            + "($1::pg_catalog.text[])[place OPERATOR(pg_catalog.+) 1],"
            + " ($2::pg_catalog.int8[])[place OPERATOR(pg_catalog.+) 1],"
            + " ($3::pg_catalog.text[])[place OPERATOR(pg_catalog.+) 1])"
            + " FROM step WHERE passed AND place OPERATOR(pg_catalog.<) pg_catalog.cardinality($1::pg_catalog.text[]))"
            + " SELECT pg_catalog.max(place)::pg_catalog.int8 FROM step WHERE passed";

    /**
     * An always-true condition that lets the server probe the client's host during this transaction.
     */
    private static final String PROBING = " WHERE CASE WHEN"
            + " pg_catalog.current_setting('tcp_keepalives_idle')::pg_catalog.int4 OPERATOR(pg_catalog.>) 30"
            + " THEN pg_catalog.set_config('tcp_keepalives_idle', '30', true) IS NOT NULL"
            + " AND pg_catalog.set_config('tcp_keepalives_interval', '10', true) IS NOT NULL ELSE true END";

    /** Parameters: resource, token, holder, lock timeout and idle timeout in milliseconds. */
    static final String CHECK = "SELECT fencing_guard_check_v1(" + LEASE_AND_TIMEOUTS + ")" + PROBING;

    /** Like {@link #CHECK}, but requires the exact token. */
    static final String LOCK = "SELECT fencing_guard_lock_prepared_v1(" + LEASE_AND_TIMEOUTS + ")";

    /**
     * Verifies the token after an update wrote nothing. The server skips the fence if the planner already knows that no
     * row matches. A token that is still the highest was also the highest during the update. Parameters: resource,
     * token, holder.
     */
    static final String CONFIRM = "SELECT fencing_guard_confirm_v1(" + LEASE + ")";

    /** Like {@link #CHECK}, with an operation after the holder. Its row says true unless that is done already. */
    static final String CHECK_ONCE = "SELECT fencing_guard_check_once_v1(" + LEASE
            + ", $4::pg_catalog.text, $5::pg_catalog.int4, $6::pg_catalog.int4)";

    /**
     * Records an operation without a token. Its row has a boolean, which is true to run the operation, and the result
     * of one that is done. Parameters: resource, operation, lock timeout in milliseconds.
     */
    static final String ONCE = "SELECT * FROM fencing_guard_once_v1($1::pg_catalog.text, $2::pg_catalog.text,"
            + " NULL::pg_catalog.int8, $3::pg_catalog.int4)";

    /** Parameters: resource, operation, result. */
    static final String REMEMBER =
            "SELECT fencing_guard_remember_v1($1::pg_catalog.text, $2::pg_catalog.text, $3::pg_catalog.text)";

    /** Parameters: age in seconds, maximum number of rows. */
    static final String FORGET =
            "SELECT fencing_guard_forget(pg_catalog.make_interval(secs => $1::pg_catalog.int8), $2::pg_catalog.int4)";

    /** Like {@link #CHECK}, with arrays. It locks the fences in their order, which all callers share. (E15) */
    static final String CHECK_ALL = """
            SELECT FROM ROWS FROM (pg_catalog.unnest($1::pg_catalog.text[]), pg_catalog.unnest($2::pg_catalog.int8[]),
                pg_catalog.unnest($3::pg_catalog.text[])) AS presented (resource, token, holder)
            WHERE fencing_guard_check_v1(resource, token, holder, $4::pg_catalog.int4, $5::pg_catalog.int4) ISNULL""";

    /**
     * Commits, but fails unless this transaction has passed a check. A plain COMMIT would silently roll back an aborted
     * transaction, and would commit an unguarded transaction that the work began. It has no parameters, so both
     * statements can be sent as one text.
     */
    static final String COMMIT = "CALL fencing_guard3_still_passed_v1(); COMMIT";

    /** Has no effect, but fails in an aborted transaction, which a COMMIT would roll back without an error. */
    static final String UNLESS_ABORTED = "UNLISTEN reactive_lock_commit";

    /** Replaces {@link #COMMIT} if the transaction is known to be the one that has passed the check. */
    static final String COMMIT_KNOWN = UNLESS_ABORTED + "; COMMIT";

    /** Fails outside a transaction, where a row lock would end with its statement. Inside one, it blocks no writer. */
    static final String STILL_OPEN = "LOCK TABLE ONLY fencing_guard IN ACCESS SHARE MODE";

    /** Parameters: table, expression, lock timeout in milliseconds. */
    static final String ENFORCE = "SELECT fencing_guard_enforce($1::pg_catalog.text::pg_catalog.regclass,"
            + " $2::pg_catalog.text, $3::pg_catalog.int4)";

    /** Parameters: table, lock timeout in milliseconds. */
    static final String LIFT =
            "SELECT fencing_guard_lift($1::pg_catalog.text::pg_catalog.regclass, $2::pg_catalog.int4)";

    /**
     * The keep-alive statement. Its result is one row with a boolean that tells whether an open transaction has passed
     * a check. It cannot fail in a healthy transaction, regardless of the work's settings, because a failure would
     * abort the work.
     */
    static final String KEEP_ALIVE = "SELECT coalesce(pg_catalog.current_setting('fencing_guard.passed', true), '')"
            + " OPERATOR(pg_catalog.<>) ''";

    private FenceSql() {}

    /** Returns a resource, its token and its holder as the guard's routines take them, followed by other values. */
    static List<Object> values(String resource, FencingToken token, Object... others) {
        List<Object> values = new ArrayList<>(List.of(resource, token.value(), Fences.holder(token)));
        Collections.addAll(values, others);
        return values;
    }

    /** Like {@link #values}, with arrays of several resources, tokens and holders. */
    static List<Object> arrays(Collection<Map.Entry<String, FencingToken>> leases, Object... others) {
        List<Object> values = new ArrayList<>();
        values.add(leases.stream().map(Map.Entry::getKey).toArray(String[]::new));
        values.add(leases.stream().map(lease -> lease.getValue().value()).toArray(Long[]::new));
        values.add(leases.stream().map(lease -> Fences.holder(lease.getValue())).toArray(String[]::new));
        Collections.addAll(values, others);
        return values;
    }

    /**
     * Combines the fence check and the user's statement. The check is one locking read. The fence row must have exactly
     * this token and holder, both in the statement's snapshot and, after waiting for the lock, in its latest version.
     * The text is the same for every call, so the server's plan and the driver's prepared statement are reused.
     *
     * @param sql the user's statement; its parameters are followed by resource, token and holder
     * @param lockTimeoutMillis how long to wait for row locks
     */
    static FencedStatement fenced(String sql, long lockTimeoutMillis) {
        WriteStatement write = WriteStatement.parse(sql);
        String text = write.condition() < 0 ? around(write, lockTimeoutMillis) : inside(write, lockTimeoutMillis);
        return new FencedStatement(text, write.parameters());
    }

    /**
     * Wraps the user's statement in a query that counts its rows. The CASE takes the lock before the statement runs.
     */
    private static String around(WriteStatement statement, long lockTimeoutMillis) {
        return "WITH fencing_guard_work AS (\n" + statement.sql() + "\nRETURNING 1)\n"
                + "SELECT CASE WHEN " + locked(statement.parameters(), lockTimeoutMillis)
                + " THEN (SELECT pg_catalog.count(*) FROM fencing_guard_work)"
                + " ELSE fencing_guard_explain_refusal_v1(" + fence(statement.parameters()) + ") END";
    }

    /**
     * Adds the fence as a condition of the user's statement. The condition uses no user column and nothing volatile
     * outside its sub-select. Every plan therefore evaluates it once, and locks the fence before any user row. After a
     * concurrent row change, the server evaluates all sub-selects again, even unneeded ones, so the function that
     * raises the error must stay outside them.
     */
    private static String inside(WriteStatement statement, long lockTimeoutMillis) {
        String sql = statement.sql();
        String condition = sql.substring(statement.condition());
        String check = "coalesce(" + locked(statement.parameters(), lockTimeoutMillis) + ", fencing_guard_refused_v1("
                + fence(statement.parameters()) + "))";
        return condition.isEmpty()
                ? sql + "\nWHERE " + check
                : sql.substring(0, statement.condition()) + " " + check + " AND (" + condition + "\n)";
    }

    /**
     * Returns a sub-select that finds the fence row, sets the lock timeout, and then locks the row. The text is short,
     * because r2dbc-postgresql tokenizes it for each call. The operator names its schema, so its parameters need no
     * cast.
     */
    private static String locked(int parameters, long lockTimeoutMillis) {
        return "(SELECT true FROM fencing_guard AS fencing_guard_fence"
                + " WHERE (resource, token, holder) OPERATOR(pg_catalog.=) ($"
                + (parameters + 1) + ", $" + (parameters + 2) + ", $" + (parameters + 3) + ")"
                + " AND " + limitLockWaits("'" + lockTimeoutMillis + "'")
                + " FOR UPDATE)";
    }

    /** Returns an always-true condition that sets the lock timeout if the session has none. */
    static String limitLockWaits(String millis) {
        return "CASE WHEN pg_catalog.current_setting('lock_timeout') OPERATOR(pg_catalog.=) '0'"
                + " THEN pg_catalog.set_config('lock_timeout', " + millis + ", true) IS NOT NULL ELSE true END";
    }

    private static String fence(int parameters) {
        return "$" + (parameters + 1) + "::pg_catalog.text, $" + (parameters + 2) + "::pg_catalog.int8, $"
                + (parameters + 3) + "::pg_catalog.text";
    }
}
