package io.reactivelock.fencing.internal.postgresql;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingException;
import io.reactivelock.fencing.internal.CommitCheck;
import io.reactivelock.fencing.internal.Link;
import io.reactivelock.fencing.internal.Reply;
import io.reactivelock.fencing.internal.Sql;
import io.reactivelock.fencing.postgresql.FenceCall;
import io.reactivelock.fencing.postgresql.FenceErrors;
import io.reactivelock.fencing.postgresql.FenceErrors.Stage;
import io.reactivelock.fencing.postgresql.OperatorCalls;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

/**
 * The check at the commit on PostgreSQL. It travels in one text with COMMIT, and the server skips it if the transaction
 * has written nothing. A shared lock lets the transactions of one holder commit side by side.
 */
record PostgresCommitCheck(Link<?> link, PostgresFences fences, PostgresDialect dialect, String what)
        implements CommitCheck {
    /** The SQLSTATEs of the guard's functions, and those of a missing table or function. */
    private static final Pattern OF_GUARD = Pattern.compile("FG...|42P01|42883");

    @Override
    public Sql enforcedTables() {
        return Sql.of("SELECT DISTINCT relname::pg_catalog.text FROM pg_catalog.pg_trigger JOIN pg_catalog.pg_class"
                + " ON pg_class.oid OPERATOR(pg_catalog.=) tgrelid WHERE tgfoid OPERATOR(pg_catalog.=)"
                + " pg_catalog.to_regprocedure('fencing_guard_unfenced()')::pg_catalog.oid");
    }

    @Override
    public FenceCall highestToken(String resource) {
        return OperatorCalls.highestToken(resource);
    }

    /** Both statements take one round trip. SET takes no snapshot, so the application can still choose its level. */
    @Override
    public Mono<Void> begin(Mono<Void> ofDriver, boolean isPlain, Duration idleLimit) {
        return Link.pipeline(ofDriver, send(limit(idleLimit))).then();
    }

    private static String limit(Duration idleLimit) {
        return "SET LOCAL idle_in_transaction_session_timeout = " + idleLimit.toMillis();
    }

    @Override
    public Mono<Void> advance(SortedMap<String, FencingToken> tokens) {
        return advance(tokens, "");
    }

    /** The driver's begin finds the transaction open, and only sets its own state. */
    @Override
    public Mono<Void> advanceAndBegin(SortedMap<String, FencingToken> tokens, Mono<Void> ofDriver, Duration idleLimit) {
        return advance(tokens, "; BEGIN; " + limit(idleLimit)).then(ofDriver);
    }

    /** A lost reply is transient, because the application has written nothing. */
    private Mono<Void> advance(SortedMap<String, FencingToken> tokens, String rest) {
        return PostgresDialect.confirmed(what, link.send(fences.advanceAsText(tokens) + rest))
                .onErrorMap(e -> dialect.own(what, Stage.OPEN, dialect.errors().ofFence(what, e)))
                .then();
    }

    /** r2dbc-postgresql sends a statement right behind a plain text, but not behind a call with parameters. */
    @Override
    public Mono<Void> pass(Map<String, FencingToken> tokens) {
        return fences.check(link, tokens, call -> Sql.of(PostgresText.of(call)));
    }

    /** The statement need not wait for the reply, because a failed check aborts the transaction. */
    @Override
    public Mono<Void> ahead(Mono<Void> check) {
        return Mono.create(sink -> {
            check.subscribe(null, null, null, Context.of(sink.contextView()));
            sink.success();
        });
    }

    @Override
    public boolean isUnguarded(Throwable error) {
        return "FG005".equals(dialect.state(error));
    }

    @Override
    public Mono<Void> beforeOwnCheck() {
        return Mono.empty();
    }

    @Override
    public Mono<Void> check(List<Claim> claims) {
        return send(sql(claims)).onErrorMap(this::explain).then();
    }

    /** The driver's commit then finds no transaction, and only resets its own state. */
    @Override
    public Mono<Void> commit(List<Claim> claims, Mono<Void> ofDriver) {
        return claims.isEmpty()
                ? ofDriver
                : PostgresDialect.confirmed(what, send(sql(claims) + "; COMMIT"))
                        .onErrorMap(this::explain)
                        .then(ofDriver);
    }

    @Override
    public Mono<Void> rollBack(Mono<Void> ofDriver) {
        return ofDriver;
    }

    /** The errors of the commit itself stay the driver's, so that the application's framework translates them. */
    private Throwable explain(Throwable error) {
        FenceErrors errors = dialect.errors();
        return errors.ofUser(what, Stage.OPEN, errors.ofFence(what, error)) instanceof FencingException own
                        && !errors.isLost(error)
                        && (errors.isLockTimeout(own)
                                || OF_GUARD.matcher(String.valueOf(dialect.state(error)))
                                        .matches())
                ? own
                : error;
    }

    /** Has no reply timeout, because it can queue behind the application's statements, or run its triggers. */
    private Mono<Reply> send(String sql) {
        return link.session().send(Sql.of(sql));
    }

    private String sql(List<Claim> claims) {
        return claims.stream()
                .map(claim -> PostgresText.of(fences.checkCommit(claim)))
                .collect(Collectors.joining("; "));
    }
}
