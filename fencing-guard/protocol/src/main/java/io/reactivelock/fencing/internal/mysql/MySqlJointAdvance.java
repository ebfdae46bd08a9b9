package io.reactivelock.fencing.internal.mysql;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.internal.Isolation;
import io.reactivelock.fencing.internal.MonitoredSession;
import io.reactivelock.fencing.internal.session.Sql;
import io.reactivelock.fencing.postgresql.FenceErrors.Stage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.stream.Collectors;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Advances several fences with one commit, because the procedures for an advance commit each fence. It checks the
 * tokens in a transaction without work, where a higher token raises its fence. That covers the common case. After any
 * rejection or timeout, the caller advances each fence separately, which terminates paused holders and reports the
 * error. Immutable. (E2, E15)
 */
record MySqlJointAdvance(MySqlDialect dialect, MySqlGuardState shared, FencingGuardOptions options) {
    /** The transaction only needs a few round trips, so a successor may terminate it after the shortest idle time. */
    private static final Duration IDLE_LIMIT = Duration.ofSeconds(1);

    /** Emits whether all fences have advanced. After false, the session has no open transaction. */
    Mono<Boolean> tryAdvance(MonitoredSession<?> session, String description, SortedMap<String, FencingToken> tokens) {
        return awaitEntries(session, tokens)
                .then(session.sendAll(begin()))
                .then(session.send(existing(tokens)))
                .flatMapMany(found -> Flux.fromIterable(tokens.entrySet())
                        .concatMap(one -> raise(session, one.getKey(), one.getValue(), found.texts())))
                .then(dialect.commit(session, description))
                .thenReturn(true)
                .onErrorResume(
                        error -> !session.isUnusable(),
                        error -> dialect.rollBack(session)
                                .doOnError(failure -> session.markUnusable())
                                .thenReturn(false))
                .onErrorMap(error -> shared.errors().translateGuardError(description, Stage.OPEN, error));
    }

    /** Waits for the application transactions of earlier holders, and terminates those that outlast the grace period. */
    private Mono<Void> awaitEntries(MonitoredSession<?> session, SortedMap<String, FencingToken> tokens) {
        Mono<Void> await = session.send("SET @fencing_guard_ended = ','")
                .thenMany(Flux.fromIterable(tokens.entrySet()))
                .concatMap(one -> session.send(shared.sql().awaitEntries(one.getKey(), one.getValue())))
                .then(session.send("SELECT 1, CONCAT(@fencing_guard_ended)"))
                .doOnNext(shared::reportTerminated)
                .then();
        return MySqlDialect.thenRestore(session, await, "SET @fencing_guard_ended = NULL");
    }

    /** READ COMMITTED locks no gaps. The short lock timeout leaves a paused holder to the separate advance. */
    private List<String> begin() {
        List<String> statements =
                new ArrayList<>(MySqlTransactionSql.begin(options, Isolation.READ_COMMITTED.clause()));
        statements.add("SET @@session.innodb_lock_wait_timeout = 1");
        return statements;
    }

    private static String existing(SortedMap<String, FencingToken> tokens) {
        return tokens.keySet().stream()
                .map(resource -> "X'" + MySqlArguments.hex(resource) + "'")
                .collect(Collectors.joining(
                        ", ", "SELECT LOWER(HEX(resource)) FROM fencing_guard WHERE resource IN (", ")"));
    }

    /** A new fence starts at the floor, and the shared lock keeps the floor from rising until the commit. (E19) */
    private Mono<Void> raise(MonitoredSession<?> session, String resource, FencingToken token, List<String> existing) {
        String name = MySqlArguments.hex(resource);
        Mono<?> create = existing.contains(name)
                ? Mono.empty()
                : session.send("INSERT INTO fencing_guard (resource, token, holder, advanced_at) SELECT X'" + name
                        + "', token, UNHEX(REPEAT('0', 32)), UTC_TIMESTAMP(6) FROM fencing_guard"
                        + " WHERE resource = SPACE(0) LOCK IN SHARE MODE");
        Sql check = shared.sql().check(resource, token, IDLE_LIMIT);
        return create.then(session.send(check)).then();
    }
}
