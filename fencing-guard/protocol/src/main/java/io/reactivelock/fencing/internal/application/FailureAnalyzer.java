package io.reactivelock.fencing.internal.application;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.internal.call.MonitoredSession;
import io.reactivelock.fencing.internal.fence.FenceReader;
import io.reactivelock.fencing.internal.session.FenceErrors;
import reactor.core.publisher.Mono;

/**
 * Finds out whether an {@link ApplicationTransaction} failed because its token is stale. The next holder's advance
 * terminates the stale holder's session or causes a serialization failure. The driver's errors for both look transient,
 * and would invite a useless retry with the same token. (E13)
 *
 * <p>A transaction calls its analyzer on whichever thread signals an error.
 */
final class FailureAnalyzer {
    private final ApplicationTransaction<?> transaction;
    private final MonitoredSession<?> monitored;

    /** The search for a later holder. It is cached, because several statements can fail and it needs a connection. */
    private final Mono<StaleTokenException> laterHolder;

    FailureAnalyzer(ApplicationTransaction<?> transaction) {
        this.transaction = transaction;
        this.monitored = transaction.monitored;
        this.laterHolder = Mono.defer(this::findLaterHolder).cache();
    }

    /**
     * Emits a {@link StaleTokenException} and marks the transaction rollback-only, if the session is gone after its
     * entry check, and a second connection finds that a later holder has advanced. Otherwise emits the given error.
     */
    Mono<Throwable> staleIfTerminated(Throwable error) {
        return hasLostSession(error)
                .flatMap(isLost -> isLost && transaction.fence().hasEntered() ? laterHolder : Mono.empty())
                .doOnNext(transaction::markRollbackOnly)
                .cast(Throwable.class)
                .defaultIfEmpty(error);
    }

    /** Emits whether an error means that the session is gone, and marks the connection unusable if so. */
    Mono<Boolean> hasLostSession(Throwable error) {
        Throwable cause = error instanceof FencingGuardException && error.getCause() != null ? error.getCause() : error;
        if (!transaction.runner.dialect().errors().isLost(cause)) {
            return Mono.just(false);
        }
        return monitored.session().hasEnded().doOnNext(hasEnded -> {
            if (hasEnded) {
                monitored.markUnusable();
            }
        });
    }

    /**
     * Marks a session unusable that was found closed before COMMIT was sent. Signals a stale token if a later holder is
     * found, and otherwise a transient error.
     */
    Mono<Void> failClosedSession() {
        monitored.markUnusable();
        Mono<Void> closed = Mono.error(() -> FenceErrors.closedBeforeCommit(transaction.description));
        return laterHolder.flatMap(Mono::<Void>error).then(closed);
    }

    /**
     * Runs the rollback after a failed commit, and signals the error to report. Above READ COMMITTED, a changed fence
     * first shows as a serialization failure. A stale token replaces that error, unless the commit may have succeeded.
     */
    Mono<Void> failCommit(Throwable error, Mono<Void> rollback) {
        return rollback.then(Mono.defer(() -> isFinal(error) ? Mono.empty() : requireCurrentTokens(monitored)))
                .onErrorComplete(e -> !(e instanceof StaleTokenException) || mayHaveCommitted(error))
                .then(Mono.error(error));
    }

    /** Returns whether reading the fences is pointless, because the cause is known or the connection is unusable. */
    private boolean isFinal(Throwable error) {
        return error == transaction.rollbackCause()
                || monitored.isUnusable()
                || error instanceof StaleTokenException
                || (error instanceof FencingGuardException guardError
                        && guardError.kind() == FencingGuardException.Kind.PERMANENT);
    }

    /** Returns whether a commit that failed with this error may still have succeeded on the server. */
    boolean mayHaveCommitted(Throwable error) {
        return error instanceof FencingGuardException guardError
                ? guardError.isOutcomeUnknown()
                : transaction.runner.dialect().errors().endsConnection(error);
    }

    /**
     * Reads the fences over a second connection, and emits the rejection if a token is stale. The result only improves
     * an error, so a failure or the {@code lockTimeout} lets the search complete empty. It is skipped if
     * dead-connection detection has given up on the first connection.
     */
    private Mono<StaleTokenException> findLaterHolder() {
        if (monitored.pendingCalls.isGivenUp()) {
            return Mono.empty();
        }
        Mono<Void> comparison = monitored.secondConnection().withConnection(second -> {
            second.qualifyWith(transaction.sessionState.schema());
            return requireCurrentTokens(second).onErrorComplete(e -> second.isCancelled());
        });
        Mono<Void> limited = comparison.timeout(transaction.runner.options().lockTimeout());
        return transaction
                .guardStep(limited.onErrorComplete(e -> !(e instanceof StaleTokenException)))
                .cast(StaleTokenException.class)
                .onErrorResume(StaleTokenException.class, Mono::just);
    }

    private Mono<Void> requireCurrentTokens(MonitoredSession<?> session) {
        return new FenceReader(session, transaction.fence()::highestTokens).requireCurrent(transaction.tokens());
    }
}
