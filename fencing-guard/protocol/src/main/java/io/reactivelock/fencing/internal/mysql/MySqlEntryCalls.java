package io.reactivelock.fencing.internal.mysql;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.internal.MonitoredSession;
import io.reactivelock.fencing.internal.session.Reply;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import reactor.core.publisher.Mono;

/**
 * The procedure calls for the leases of one application's connection. Each method chooses among the procedures that the
 * schema has. {@link MySqlTransactionFence} decides when they are sent, and keeps the state.
 */
final class MySqlEntryCalls {
    /** Ends with its transaction, and so shows whether a statement has ended that transaction. */
    static final String SAVEPOINT = "SAVEPOINT fencing_guard_statement";

    private static final Pattern PLACE = Pattern.compile("lease (\\d+): the token is stale");

    /** The transaction that a statement has left open. */
    enum Left {
        SAME,
        OTHER,
        /** None, and the session has left its resources. */
        NONE
    }

    private final MonitoredSession<?> link;
    private final MySqlFences fences;
    private final MySqlErrors errors;
    private final String what;
    private final SortedMap<String, FencingToken> tokens;

    MySqlEntryCalls(
            MonitoredSession<?> link,
            MySqlFences fences,
            MySqlErrors errors,
            String what,
            SortedMap<String, FencingToken> tokens) {
        this.link = link;
        this.fences = fences;
        this.errors = errors;
        this.what = what;
        this.tokens = tokens;
    }

    /** Advances the fences that are due, and takes the steps. A lost reply is transient, as nothing is written yet. */
    Mono<Void> enter(Set<String> due, String steps) {
        MySqlFenceSql sql = fences.sql();
        boolean isUsual = tokens.size() == 1 && steps.contains("compare");
        Supplier<Mono<Reply>> ofAllReleases = () -> either(
                isUsual, () -> sql.quickEnter(tokens, !due.isEmpty(), steps), () -> sql.enter(tokens, due, steps));
        Mono<Reply> call = due.isEmpty()
                ? ofAllReleases.get()
                : fences.generations()
                        .send(
                                link,
                                () -> link.send(
                                        isUsual
                                                ? sql.advanceOneAndEnter(tokens, steps)
                                                : sql.advanceAndEnter(tokens, due, steps)),
                                ofAllReleases);
        return call.doOnNext(fences::reportEnded).onErrorMap(this::ofCheck).then();
    }

    private Mono<Reply> either(boolean isUsual, Supplier<String> quick, Supplier<String> general) {
        return isUsual
                ? fences.shortcuts()
                        .send("fencing_guard_quick_enter", () -> link.send(quick.get()), () -> link.send(general.get()))
                : link.send(general.get());
    }

    /** Checks the leases for one of the purposes that the script explains. */
    Mono<Reply> hold(String purpose) {
        return settings()
                .flatMap(settings ->
                        link.sendWithoutTimeout(fences.sql().hold(tokens, purpose, settings.isInCluster())));
    }

    /**
     * Checks the leases before a statement that can commit, and keeps the transaction open for it.
     *
     * @param keepsSnapshot whether further statements can follow in this transaction
     */
    Mono<Reply> holdForStatement(boolean keepsSnapshot) {
        return settings().flatMap(settings -> {
            Mono<Boolean> needsRow = settings.hasSnapshotIsolation() && !settings.isInCluster()
                    ? fences.releasedTriggers().exist(link, keepsSnapshot)
                    : Mono.just(true);
            return needsRow.flatMap(needs -> holdFor(needs ? "statement" : "shared", settings.isInCluster()));
        });
    }

    /**
     * Checks the leases before a procedure that is the first statement of its transaction. The check's own transaction
     * ends if named locks suffice, so that the procedure can choose its isolation level.
     */
    Mono<Reply> holdForFirst() {
        return needsTransaction(true)
                .hasElement()
                .flatMap(needs -> needs ? holdForStatement(true) : holdFor("first", false));
    }

    private Mono<Reply> holdFor(String purpose, boolean isInCluster) {
        String call = fences.sql().holdStatement(tokens, purpose, isInCluster);
        return fences.generations().send(link, () -> link.sendWithoutTimeout(call), () -> hold("statement"));
    }

    /** Checks the leases, and returns the session to auto-commit. Emits false if the schema lacks that procedure. */
    Mono<Boolean> holdAlone() {
        return fences.generations()
                .send(
                        link,
                        () -> link.sendWithoutTimeout(fences.sql().holdStatement(tokens, "alone", false))
                                .thenReturn(true),
                        () -> hold("statement").thenReturn(false));
    }

    /**
     * Emits the reason for which named locks alone cannot protect a statement on this connection, if there is one.
     *
     * @param keepsSnapshot whether a question on this connection would begin the application's transaction
     */
    Mono<String> needsTransaction(boolean keepsSnapshot) {
        return settings().flatMap(settings -> {
            if (settings.isInCluster()) {
                return Mono.just("the server belongs to a cluster");
            }
            if (!link.session().keepsSession()) {
                return Mono.just("the driver may change its session, as with several hosts or autoReconnect");
            }
            if (!settings.sessionId().equals(Long.toString(link.session().handshakeSessionId()))) {
                return Mono.just("a proxy may change the session");
            }
            return fences.releasedTriggers()
                    .exist(link, keepsSnapshot)
                    .filter(Boolean::booleanValue)
                    .map(exist -> "an enforced table has the triggers of an earlier release");
        });
    }

    /** Follows a statement in real auto-commit. */
    Mono<Left> afterAlone() {
        return link.withRow(link.sendWithoutTimeout(fences.sql().afterStatement(tokens)))
                .map(reply -> Left.valueOf(reply.text().toUpperCase(Locale.ROOT)));
    }

    /** Follows a statement inside a transaction. The earlier procedures cannot tell another transaction from none. */
    Mono<Left> afterStatement() {
        return fences.generations()
                .send(link, this::afterAlone, () -> hasSavepoint().map(has -> has ? Left.SAME : Left.OTHER));
    }

    /** Releases the {@link #SAVEPOINT}, and emits whether it still existed. */
    Mono<Boolean> hasSavepoint() {
        return link.send("RELEASE " + SAVEPOINT).thenReturn(true).onErrorReturn(errors::isMissingSavepoint, false);
    }

    /** The shortcut only locks the fence, which the other nodes of a cluster would not see. (E16) */
    Mono<Reply> commit(boolean restarts) {
        Supplier<Mono<Reply>> quick = () -> link.sendWithoutTimeout(fences.sql().quickCommit(tokens, restarts));
        Supplier<Mono<Reply>> general = () -> hold(restarts ? "restart" : "commit");
        return link.withRow(settings()
                .flatMap(settings -> settings.isInCluster() || tokens.size() > 1
                        ? general.get()
                        : fences.shortcuts().send("fencing_guard_quick_commit", quick, general)));
    }

    private Mono<MySqlSettings.OfSession> settings() {
        return fences.settings().of(link, what);
    }

    /** The server's message is too short for a resource, so it names a stale lease by its place in the list. */
    Throwable ofCheck(Throwable error) {
        Matcher place = PLACE.matcher(String.valueOf(error.getMessage()));
        if (!place.find()) {
            return errors.ofCaller(what, errors.ofFence(what, error));
        }
        Map.Entry<String, FencingToken> lease =
                List.copyOf(tokens.entrySet()).get(Integer.parseInt(place.group(1)) - 1);
        return errors.ofFence(what, lease.getKey(), lease.getValue(), error);
    }

    /**
     * Translates a refusal that follows a statement which can commit. A fence rises past such a statement only if it
     * has missed the named lock. A stale token would claim that nothing was written, which nobody knows. (E23)
     */
    Throwable ofCheckAfterStatement(Throwable error) {
        Throwable translated = ofCheck(error);
        return translated instanceof StaleTokenException
                ? new FencingGuardException(
                        Kind.UNKNOWN,
                        what + ": a later holder has passed a statement that commits by itself, so its writes may have"
                                + " overwritten those of that holder; check the data. This happens after"
                                + " RELEASE_ALL_LOCKS(), in a cluster, and beside an earlier release",
                        error)
                : translated;
    }
}
