package io.reactivelock.fencing.internal.postgresql;

import static io.reactivelock.fencing.FencingGuardException.excerpt;
import static io.reactivelock.fencing.internal.fence.Fences.holder;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.internal.fence.FenceLimits;
import io.reactivelock.fencing.internal.session.FenceCall;
import io.reactivelock.fencing.postgresql.internal.PostgresNames;
import io.reactivelock.fencing.postgresql.internal.PostgresSchema;
import io.reactivelock.shared.internal.TextCache;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Builds the calls of a PostgreSQL guard. Its methods send nothing, and throw immediately for invalid arguments. Unless
 * a method says otherwise, its call is sent in auto-commit and returns one row without a value. Thread-safe.
 */
final class PostgresCalls {
    private static final FenceCall SCHEMA = new FenceCall("createSchema", PostgresSchema.SCRIPT, 0, List.of());
    private static final FenceCall VERIFY = new FenceCall(
            "verifySchema",
            FenceSql.VERIFY,
            0,
            List.of(new String[] {"fencing_guard", "fencing_guard_operation"}, FenceSql.ROUTINES.split("\n")));

    private final TextCache<FencedStatement> statements;
    private final Integer lockTimeoutMillis;
    private final Integer idleTimeoutMillis;

    private PostgresCalls(FencingGuardOptions options) {
        this.lockTimeoutMillis = (int) options.lockTimeout().toMillis();
        this.idleTimeoutMillis = (int) options.idleInTransactionTimeout().toMillis();
        this.statements = new TextCache<>(sql -> {
            WriteStatement write = WriteStatement.parse(sql);
            return new FencedStatement(FenceSql.fenced(write, lockTimeoutMillis), write.parameters());
        });
    }

    static PostgresCalls create(FencingGuardOptions options) {
        return new PostgresCalls(Objects.requireNonNull(options, "options"));
    }

    FenceCall createSchema() {
        return SCHEMA;
    }

    /** Fails if a table or function that this version needs is missing. */
    FenceCall verifySchema() {
        return VERIFY;
    }

    /** Makes a table reject unguarded writes. The resource is an SQL expression over the columns of a row. */
    FenceCall enforce(String table, String resource) {
        PostgresNames.requireName("table", table);
        PostgresNames.requireExpression(resource);
        return new FenceCall(
                "enforce on table " + excerpt(table), FenceSql.ENFORCE, 0, List.of(table, resource, lockTimeoutMillis));
    }

    /** Makes a table accept unguarded writes again. */
    FenceCall lift(String table) {
        PostgresNames.requireName("table", table);
        return new FenceCall("lift on table " + excerpt(table), FenceSql.LIFT, 0, List.of(table, lockTimeoutMillis));
    }

    /** Makes the token the highest of its resource. */
    FenceCall advance(String resource, FencingToken token) {
        FenceArguments.require(resource, token);
        return new FenceCall(
                "advance of resource '" + excerpt(resource) + "' to token " + token.value(),
                FenceSql.ADVANCE,
                0,
                List.of(resource, token.value(), holder(token), lockTimeoutMillis));
    }

    BulkAdvance advance(Map<String, FencingToken> tokens) {
        return BulkAdvance.of(tokens, lockTimeoutMillis);
    }

    /** Checks the token and locks the fence. Must be the first statement of an open transaction. */
    FenceCall check(String resource, FencingToken token) {
        FenceArguments.require(resource, token);
        return new FenceCall(
                "check of resource '" + excerpt(resource) + "' with token " + token.value(),
                FenceSql.CHECK,
                0,
                List.of(resource, token.value(), holder(token), lockTimeoutMillis, idleTimeoutMillis));
    }

    /** A check that requires the exact token, as the first statement of the guard's own transaction. */
    FenceCall lock(String resource, FencingToken token) {
        FenceCall check = check(resource, token);
        return new FenceCall(check.what(), FenceSql.LOCK, 0, check.parameters());
    }

    /** A check that also records an operation. Its row says true to run the operation, or false if it is done. */
    FenceCall checkOnce(String resource, FencingToken token, String operation) {
        FenceArguments.require(resource, token);
        PostgresNames.requireName("operation", operation);
        return new FenceCall(
                "write of operation '" + excerpt(operation) + "' to resource '" + excerpt(resource) + "' with token "
                        + token.value(),
                FenceSql.CHECK_ONCE,
                0,
                List.of(resource, token.value(), holder(token), operation, lockTimeoutMillis, idleTimeoutMillis));
    }

    /** One {@link #check(String, FencingToken)} for several resources. */
    FenceCall check(Map<String, FencingToken> tokens) {
        if (tokens.isEmpty()) {
            throw new IllegalArgumentException("tokens must not be empty");
        }
        if (tokens.size() > FenceLimits.MAX_RESOURCES) {
            throw new IllegalArgumentException(
                    "tokens must have at most " + FenceLimits.MAX_RESOURCES + " resources, but had " + tokens.size());
        }
        List<Map.Entry<String, FencingToken>> entries =
                List.copyOf(Map.copyOf(tokens).entrySet());
        entries.forEach(entry -> FenceArguments.require(entry.getKey(), entry.getValue()));
        PresentedTokens presented = new PresentedTokens(entries);
        return new FenceCall(
                "check of " + presented,
                FenceSql.CHECK_ALL,
                0,
                presented.parameters(lockTimeoutMillis, idleTimeoutMillis));
    }

    /** Returns the description of a guarded transaction, for error messages. */
    String write(String resource, FencingToken token) {
        FenceArguments.require(resource, token);
        return "write to resource '" + excerpt(resource) + "' with token " + token.value();
    }

    /**
     * {@return a statement that fails outside a transaction} It serves drivers that do not track the transaction state.
     */
    static String stillOpen() {
        return FenceSql.STILL_OPEN;
    }

    /**
     * {@return a commit that succeeds only if the transaction has passed a check} Send its two statements as one text.
     *
     * @param isKnownOpen whether nothing can have ended the transaction since its check, which saves a call
     */
    static String commit(boolean isKnownOpen) {
        return isKnownOpen ? FenceSql.COMMIT_KNOWN : FenceSql.COMMIT;
    }

    /**
     * Checks and writes in one statement, whose text depends only on the user's, so that it is prepared once. A row in
     * its result has the number of rows written. Otherwise the update count applies, and 0 needs {@link #confirm}.
     */
    FenceCall update(String resource, FencingToken token, String sql) {
        FenceArguments.require(resource, token);
        FencedStatement statement = statements.of(sql);
        return new FenceCall(
                "update of resource '" + excerpt(resource) + "' with token " + token.value(),
                statement.text(),
                statement.parameters(),
                List.of(resource, token.value(), holder(token)));
    }

    /**
     * Verifies the token after an update wrote nothing. The server skips the fence if the planner already knows that no
     * row matches. A token that is still the highest was also the highest during the update.
     */
    FenceCall confirm(String resource, FencingToken token) {
        FenceArguments.require(resource, token);
        return new FenceCall(
                "update of resource '" + excerpt(resource) + "' with token " + token.value(),
                FenceSql.CONFIRM,
                0,
                List.of(resource, token.value(), holder(token)));
    }

    /** Validates the SQL as {@link #update} does, for callers that learn the resource and token later. */
    void requireWrite(String sql) {
        statements.of(sql);
    }
}
