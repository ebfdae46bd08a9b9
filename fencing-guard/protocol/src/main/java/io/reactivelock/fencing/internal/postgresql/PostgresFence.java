package io.reactivelock.fencing.internal.postgresql;

import static io.reactivelock.fencing.FencingGuardException.excerpt;
import static io.reactivelock.fencing.internal.postgresql.FenceArguments.holder;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.internal.fence.FenceLimits;
import io.reactivelock.fencing.internal.fence.OperationLimits;
import io.reactivelock.fencing.internal.session.FenceCall;
import io.reactivelock.fencing.postgresql.internal.PostgresNames;
import io.reactivelock.fencing.postgresql.internal.PostgresSchema;
import io.reactivelock.shared.internal.TextCache;
import io.reactivelock.shared.internal.Texts;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * A factory of the calls that a driver sends for a PostgreSQL guard. Its methods send nothing, and throw immediately
 * for invalid arguments.
 *
 * <p>Thread-safe. Create one instance per guard.
 */
public final class PostgresFence {
    private static final FenceCall SCHEMA = new FenceCall("createSchema", PostgresSchema.SCRIPT, 0, List.of());
    private static final FenceCall VERIFY = new FenceCall(
            "verifySchema",
            FenceSql.VERIFY,
            0,
            List.of(new String[] {"fencing_guard", "fencing_guard_operation"}, FenceFunction.signatures()));

    private final TextCache<FencedStatement> statements;
    private final Integer lockTimeoutMillis;
    private final Integer idleTimeoutMillis;

    private PostgresFence(FencingGuardOptions options) {
        this.lockTimeoutMillis = (int) options.lockTimeout().toMillis();
        this.idleTimeoutMillis = (int) options.idleInTransactionTimeout().toMillis();
        this.statements = new TextCache<>(sql -> {
            WriteStatement write = WriteStatement.parse(sql);
            return new FencedStatement(FenceSql.fenced(write, lockTimeoutMillis), write.parameters());
        });
    }

    /**
     * Creates a factory with the given options.
     *
     * @param options the timeouts that the server applies
     * @return a new instance
     */
    public static PostgresFence create(FencingGuardOptions options) {
        return new PostgresFence(Objects.requireNonNull(options, "options"));
    }

    /**
     * {@return the call that creates the tables and functions} It is one statement without parameters. Send it in
     * auto-commit.
     */
    public FenceCall createSchema() {
        return SCHEMA;
    }

    /**
     * {@return a call that fails if a table or function that this version needs is missing} It changes nothing, and its result
     * has no meaning.
     */
    public FenceCall verifySchema() {
        return VERIFY;
    }

    /**
     * Returns the call that makes a table reject unguarded writes. Send it in auto-commit.
     *
     * @param table the table, as in SQL
     * @param resource an SQL expression over the columns of a row
     * @return the call; its result is one row without a value
     */
    public FenceCall enforce(String table, String resource) {
        PostgresNames.requireName("table", table);
        PostgresNames.requireExpression(resource);
        return new FenceCall(
                "enforce on table " + excerpt(table), FenceSql.ENFORCE, 0, List.of(table, resource, lockTimeoutMillis));
    }

    /**
     * Returns the call that makes a table accept unguarded writes again. Send it in auto-commit.
     *
     * @param table the table, as in SQL
     * @return the call; its result is one row without a value
     */
    public FenceCall lift(String table) {
        PostgresNames.requireName("table", table);
        return new FenceCall("lift on table " + excerpt(table), FenceSql.LIFT, 0, List.of(table, lockTimeoutMillis));
    }

    /**
     * Returns the call that makes the token the highest of its resource. Send it in auto-commit.
     *
     * @param resource the resource to write
     * @param token the holder's fencing token
     * @return the call; its result is one row without a value
     */
    public FenceCall advance(String resource, FencingToken token) {
        FenceArguments.require(resource, token);
        return new FenceCall(
                "advance of resource '" + excerpt(resource) + "' to token " + token.value(),
                FenceSql.ADVANCE,
                0,
                List.of(resource, token.value(), holder(token), lockTimeoutMillis));
    }

    /**
     * Returns the batched calls of {@link #advance(String, FencingToken)} for several resources.
     *
     * @param tokens the token of each resource, at least one
     * @return the sequence of calls
     */
    BulkAdvance advance(Map<String, FencingToken> tokens) {
        return BulkAdvance.of(tokens, lockTimeoutMillis);
    }

    /**
     * Returns the call that checks the token and locks the fence. Send it as the first statement of an open
     * transaction.
     *
     * @param resource the resource to write
     * @param token the holder's fencing token
     * @return the call; its result is one row without a value
     */
    public FenceCall check(String resource, FencingToken token) {
        FenceArguments.require(resource, token);
        return new FenceCall(
                "check of resource '" + excerpt(resource) + "' with token " + token.value(),
                FenceSql.CHECK,
                0,
                List.of(resource, token.value(), holder(token), lockTimeoutMillis, idleTimeoutMillis));
    }

    /**
     * Returns a {@link #check(String, FencingToken)} that requires the exact token, as the first statement of the guard's
     * own transaction.
     *
     * @param resource the resource to write
     * @param token the holder's fencing token
     * @return the call; its result is one row without a value
     */
    public FenceCall lock(String resource, FencingToken token) {
        FenceCall check = check(resource, token);
        return new FenceCall(check.what(), FenceSql.LOCK, 0, check.parameters());
    }

    /**
     * Returns a {@link #check(String, FencingToken)} that also records an operation in the transaction, unless the
     * operation is already done.
     *
     * @param resource the resource to write
     * @param token the holder's fencing token
     * @param operation the operation id, chosen by the caller
     * @return the call; its result is one row with a boolean: true to run the operation, false if it is already done
     */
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

    /**
     * Returns the call that records an operation without a token, unless the operation is already done. Send it in the
     * transaction that runs the operation.
     *
     * @param resource the resource or consumer that the operation belongs to
     * @param operation the operation id, chosen by the caller
     * @return the call; its result is one row with a boolean (true to run the operation) and a text (the
     *     {@linkplain OperationCalls#remember stored result} of an operation that is already done)
     */
    public FenceCall once(String resource, String operation) {
        PostgresNames.requireName("resource", resource);
        PostgresNames.requireName("operation", operation);
        return new FenceCall(
                "operation '" + excerpt(operation) + "' of '" + excerpt(resource) + "'",
                FenceSql.ONCE,
                0,
                List.of(resource, operation, lockTimeoutMillis));
    }

    /**
     * Returns the call that deletes old operations of all resources, oldest first. Send it in auto-commit.
     *
     * @param age the age after which no retry can arrive, at least 1 second
     * @param most the maximum number of operations to delete
     * @return the call; its result is one row with the number of deleted operations, a bigint
     */
    public static FenceCall forget(Duration age, int most) {
        long seconds = OperationLimits.ageInSeconds(age);
        return new FenceCall(
                "deletion of operations older than " + Texts.duration(age), FenceSql.FORGET, 0, List.of(seconds, most));
    }

    /**
     * Returns one {@link #check(String, FencingToken)} for several resources.
     *
     * @param tokens the token of each resource, 1 to {@link FenceLimits#MAX_RESOURCES}
     * @return the call; its result is one row without a value
     */
    public FenceCall check(Map<String, FencingToken> tokens) {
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

    /**
     * Returns the description of a guarded transaction. Its first statement must be
     * {@link #check(String, FencingToken)}.
     *
     * @param resource the resource to write
     * @param token the holder's fencing token
     * @return the description of the operation, for error messages
     */
    public String write(String resource, FencingToken token) {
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
    public static String commit(boolean isKnownOpen) {
        return isKnownOpen ? FenceSql.COMMIT_KNOWN : FenceSql.COMMIT;
    }

    /**
     * Returns the call that checks and writes in one statement. Send it in auto-commit. Its text depends only on the
     * user's statement, so a prepared statement is reused.
     *
     * @param resource the resource to write
     * @param token the holder's fencing token
     * @param sql one INSERT, UPDATE or DELETE, without RETURNING
     * @return the call. If its result has a row, that row holds the number of rows written, a bigint. Otherwise the
     *     update count applies, and a count of 0 needs {@link #confirm} to verify the token
     */
    public FenceCall update(String resource, FencingToken token, String sql) {
        FenceArguments.require(resource, token);
        FencedStatement statement = statements.of(sql);
        return new FenceCall(
                "update of resource '" + excerpt(resource) + "' with token " + token.value(),
                statement.text(),
                statement.parameters(),
                List.of(resource, token.value(), holder(token)));
    }

    /**
     * Returns the call that verifies the token after an update wrote nothing. The server skips the fence if the planner
     * already knows that no row matches. A token that is still the highest was also the highest during the update. Send
     * the call in auto-commit.
     *
     * @param resource the resource of the write
     * @param token the holder's fencing token
     * @return the call; its result is one row without a value
     */
    FenceCall confirm(String resource, FencingToken token) {
        FenceArguments.require(resource, token);
        return new FenceCall(
                "update of resource '" + excerpt(resource) + "' with token " + token.value(),
                FenceSql.CONFIRM,
                0,
                List.of(resource, token.value(), holder(token)));
    }

    /**
     * Validates the SQL as {@link #update} does, for callers that learn the resource and token later.
     *
     * @param sql one INSERT, UPDATE or DELETE, without RETURNING
     */
    public void requireWrite(String sql) {
        statements.of(sql);
    }
}
