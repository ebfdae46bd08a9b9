package io.reactivelock.fencing.internal;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.postgresql.FenceCall;
import io.reactivelock.fencing.postgresql.OperatorCalls;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** The statements that fence one transaction of an application, in one kind of database. */
public interface CommitCheck {
    /**
     * A lease that must still be the highest at the commit.
     *
     * @param holder another session of the lease that keeps the fence locked, so that this one must not wait for it
     */
    record Claim(
            String resource, FencingToken token, @Nullable SqlSession<?> holder) {}

    /** Returns the query for the names of the enforced tables. */
    Sql enforcedTables();

    /** Returns the call that replies with a text for {@link OperatorCalls#token}. */
    FenceCall highestToken(String resource);

    /**
     * Begins the transaction with a limit for its idle time.
     *
     * @param isPlain whether the driver's begin would only begin, without any setting
     */
    Mono<Void> begin(Mono<Void> ofDriver, boolean isPlain, Duration idleLimit);

    /** Advances fences on the application's connection, which has no transaction yet. A failure needs a rollback. */
    Mono<Void> advance(SortedMap<String, FencingToken> tokens);

    /** Advances and then begins, in as few round trips as the database allows. */
    default Mono<Void> advanceAndBegin(
            SortedMap<String, FencingToken> tokens, Mono<Void> ofDriver, Duration idleLimit) {
        return advance(tokens).then(Mono.defer(() -> begin(ofDriver, false, idleLimit)));
    }

    /** Locks the fences and passes the guard, as an enforced table demands. */
    Mono<Void> pass(Map<String, FencingToken> tokens);

    /** Runs a check ahead of an application's statement, and completes when that statement may follow. */
    Mono<Void> ahead(Mono<Void> check);

    /** Tells whether an enforced table has rejected a statement. */
    boolean isUnguarded(Throwable error);

    /** Prepares a check that the application asks for. */
    Mono<Void> beforeOwnCheck();

    /** Compares the tokens, and locks their fences until the end of the transaction. */
    Mono<Void> check(List<Claim> claims);

    /** Checks the claims, if there are any, and commits. */
    Mono<Void> commit(List<Claim> claims, Mono<Void> ofDriver);

    Mono<Void> rollBack(Mono<Void> ofDriver);
}
