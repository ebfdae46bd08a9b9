package io.reactivelock.fencing.internal.mysql;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.internal.ApplicationTransaction;
import io.reactivelock.fencing.internal.CommitCheck;
import io.reactivelock.fencing.internal.Link;
import io.reactivelock.fencing.internal.Reply;
import io.reactivelock.fencing.internal.Sql;
import io.reactivelock.fencing.internal.SqlSession;
import io.reactivelock.fencing.postgresql.FenceCall;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * The check at the commit on MySQL and MariaDB.
 *
 * <p>DDL or a deadlock ends a transaction there, but the session accepts further statements. Auto-commit is therefore
 * off, so that these wait for the check too. Turning it off replaces BEGIN, and turning it on replaces COMMIT.
 */
final class MySqlCommitCheck implements CommitCheck {
    private static final String OPEN = "SET @fencing_guard_autocommit = @@session.autocommit, @@session.autocommit = 0,"
            + " @fencing_guard_check = UUID_SHORT(), @fencing_guard_idle = @@session.wait_timeout,"
            + " @@session.wait_timeout = LEAST(CAST(@@session.wait_timeout AS SIGNED), ";

    /** Commits a pending transaction, also for a session that has only claimed auto-commit to its driver. */
    private static final String RESET =
            "SET @@session.autocommit = 1, @@session.autocommit = IF(@fencing_guard_autocommit = 0, 0, 1),"
                    + " @@session.wait_timeout = CAST(COALESCE(@fencing_guard_idle, @@session.wait_timeout) AS UNSIGNED),"
                    + " @fencing_guard_idle = NULL, @fencing_guard_check = NULL";

    private static final String SAVEPOINT = "SAVEPOINT reactive_lock_checked";

    private final Link<?> link;
    private final MySqlFences fences;
    private final MySqlErrors errors;
    private final String what;
    private volatile boolean isOpened;
    private volatile boolean skipsDriver;
    private volatile boolean hasSavepoint;

    MySqlCommitCheck(Link<?> link, MySqlFences fences, MySqlErrors errors, String what) {
        this.link = link;
        this.fences = fences;
        this.errors = errors;
        this.what = what;
    }

    @Override
    public Sql enforcedTables() {
        return Sql.of(MySqlTriggers.TABLES);
    }

    @Override
    public FenceCall highestToken(String resource) {
        return MySqlFenceSql.highestToken(resource);
    }

    @Override
    public Mono<Void> begin(Mono<Void> ofDriver, boolean isPlain, Duration idleLimit) {
        skipsDriver = isPlain && link.session().state() == SqlSession.State.AUTO_COMMIT;
        isOpened = true;
        return (skipsDriver ? Mono.empty() : ofDriver)
                .then(send(OPEN + MySqlArguments.seconds(idleLimit) + ")"))
                .then();
    }

    @Override
    public Mono<Void> advance(SortedMap<String, FencingToken> tokens) {
        return Flux.fromIterable(tokens.entrySet())
                .concatMap(one -> fences.advance(link, one.getKey(), one.getValue()))
                .then();
    }

    @Override
    public Mono<Void> pass(Map<String, FencingToken> tokens) {
        return fences.check(link, tokens);
    }

    /** A failed check leaves the transaction open, so the statement waits for the reply. */
    @Override
    public Mono<Void> ahead(Mono<Void> check) {
        return check;
    }

    @Override
    public boolean isUnguarded(Throwable error) {
        return errors.isUnguarded(error);
    }

    /** A savepoint exists only in the checked transaction, so the commit can tell that one from a later one. */
    @Override
    public Mono<Void> beforeOwnCheck() {
        return isOpened && !hasSavepoint
                ? send(SAVEPOINT).doOnSuccess(set -> hasSavepoint = true).then()
                : Mono.empty();
    }

    /** Only locks the fences, so that the holder's transactions do not conflict. A cluster needs the check's write. */
    @Override
    public Mono<Void> check(List<Claim> claims) {
        return fences.isInCluster(link, what)
                .flatMap(isInCluster -> Flux.fromIterable(claims)
                        .concatMap(claim -> isInCluster && claim.holder() == null
                                ? fences.check(link, claim.resource(), claim.token())
                                : compare(claim))
                        .then());
    }

    /** A skipped row is locked by the holder's other session, if that session is still alive. */
    private Mono<Void> compare(Claim claim) {
        SqlSession<?> holder = claim.holder();
        return link.send(MySqlFenceSql.lockedToken(claim.resource(), holder != null))
                .flatMap(reply -> {
                    if (holder != null && reply.rows().isEmpty()) {
                        return link.limit(holder.send(Sql.of("DO 0")));
                    }
                    ApplicationTransaction.requireHighest(claim, reply.rows().isEmpty() ? "" : reply.text());
                    return Mono.empty();
                })
                .onErrorMap(e -> errors.ofCaller(what, errors.ofFence(what, e)))
                .then();
    }

    @Override
    public Mono<Void> commit(List<Claim> claims, Mono<Void> ofDriver) {
        return (hasSavepoint
                        ? send("RELEASE " + SAVEPOINT).onErrorMap(errors::isMissingSavepoint, this::ended)
                        : Mono.empty())
                .then(claims.isEmpty() ? Mono.empty() : check(claims))
                .then(skipsDriver ? Mono.empty() : ofDriver)
                .then(reset());
    }

    /** A driver skips its own rollback if the last reply reported no transaction. */
    @Override
    public Mono<Void> rollBack(Mono<Void> ofDriver) {
        return (isOpened ? send(MySqlTransactionSql.ROLLBACK) : Mono.empty())
                .then(reset())
                .then(skipsDriver ? Mono.empty() : ofDriver);
    }

    private Mono<Void> reset() {
        return isOpened ? send(RESET).then() : Mono.empty();
    }

    private FencingGuardException ended(Throwable cause) {
        return new FencingGuardException(
                Kind.PERMANENT,
                "the fenced transaction ended before its commit, by DDL, a commit or an ignored deadlock, or its first"
                        + " check was inside NESTED; its uncommitted writes were rolled back",
                cause);
    }

    private Mono<Reply> send(String sql) {
        return link.session().send(Sql.of(sql));
    }
}
