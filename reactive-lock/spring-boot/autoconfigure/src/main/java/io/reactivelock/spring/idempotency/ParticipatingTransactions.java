package io.reactivelock.spring.idempotency;

import io.r2dbc.spi.Statement;
import io.reactivelock.fencing.internal.call.Isolation;
import io.reactivelock.fencing.internal.text.StatementKind;
import io.reactivelock.idempotency.internal.Problem;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import org.springframework.transaction.TransactionDefinition;
import reactor.core.publisher.Mono;

/**
 * Tracks the application transactions that participate in an idempotent request's transaction. Without an idempotency
 * key, each of them would have its own isolation level, so the request's transaction has to adapt. Thread-safe. (R12)
 *
 * <pre>
 * when a participant begins                    the request's transaction
 * -------------------------------------------  ------------------------------------------------------------
 * no writes, row locks or other participants   restarts if the level differs or an earlier participant failed
 * otherwise, if the current level suffices     continues
 * otherwise                                    rolls back, and the error response explains why
 * </pre>
 */
final class ParticipatingTransactions {
    private final Function<Isolation, Mono<Void>> restart;
    private final Consumer<Problem> stop;
    private final Function<String, StatementKind> kinds;
    private final Mono<Isolation> sessionLevel;
    private final WriteTracker writeTracker = new WriteTracker();
    private final Set<Participant> running = new HashSet<>();
    private Isolation level = Isolation.SESSION;
    private Mono<Void> ready = Mono.empty();
    private boolean isRestarting;
    private boolean hasFailedParticipant;

    /** @param stop aborts the request, so that no exception handler can hide the problem */
    ParticipatingTransactions(
            Function<Isolation, Mono<Void>> restart,
            Mono<Isolation> sessionLevel,
            Consumer<Problem> stop,
            Function<String, StatementKind> kinds) {
        this.restart = restart;
        this.stop = stop;
        this.kinds = kinds;
        this.sessionLevel = sessionLevel.cache();
    }

    /** An application transaction that participates in the request's transaction. */
    final class Participant {
        private final long start = writeTracker.position();
        private final boolean isReadOnly;
        private final Mono<Void> begin;

        private Participant(boolean isReadOnly, Mono<Void> begin) {
            this.isReadOnly = isReadOnly;
            this.begin = begin;
        }

        /** Completes once the required isolation level applies. Never completes if the request is aborted. */
        Mono<Void> begin() {
            return begin.onErrorResume(error -> {
                stop.accept(error instanceof Problem problem ? problem : Problem.ofDatabase(error));
                return Mono.never();
            });
        }

        boolean mayHaveWritten() {
            return writeTracker.hasStatementsSince(start, isReadOnly);
        }

        /** Marks this participant as finished, and returns whether it was the last one running. */
        boolean end(boolean hasFailed) {
            synchronized (ParticipatingTransactions.this) {
                hasFailedParticipant |= hasFailed && !isReadOnly;
                running.remove(this);
                return running.isEmpty();
            }
        }
    }

    /** @param isInner whether it runs inside another participant, where Spring always ignores its isolation level */
    synchronized Participant add(TransactionDefinition definition, boolean isInner) {
        if (definition.getPropagationBehavior() == TransactionDefinition.PROPAGATION_SUPPORTS) {
            return new Participant(definition.isReadOnly(), ready); // SUPPORTS starts no transaction
        }
        Isolation wanted = isInner && !running.isEmpty() ? level : level(definition);
        Mono<Void> begin = ready;
        if (running.isEmpty() && !isRestarting && !writeTracker.hasStatementsSince(0, false)) {
            if (wanted != level || hasFailedParticipant) {
                begin = restart(wanted);
            }
        } else if (wanted != level && (wanted != Isolation.SESSION || running.isEmpty())) {
            begin = ready.then(require(level, wanted));
        }
        Participant participant = new Participant(definition.isReadOnly(), begin);
        running.add(participant);
        return participant;
    }

    private Mono<Void> restart(Isolation wanted) {
        level = wanted;
        hasFailedParticipant = false;
        isRestarting = true;
        ready = restart.apply(wanted).doOnSuccess(done -> restarted()).cache();
        return ready;
    }

    private synchronized void restarted() {
        isRestarting = false;
    }

    private Mono<Void> require(Isolation current, Isolation wanted) {
        return Mono.zip(resolve(current), resolve(wanted))
                .filter(levels -> levels.getT1().compareTo(levels.getT2()) < 0)
                .flatMap(levels -> Mono.error(isolationConflict(levels.getT2())));
    }

    private Mono<Isolation> resolve(Isolation value) {
        return value == Isolation.SESSION ? sessionLevel : Mono.just(value);
    }

    private static Problem isolationConflict(Isolation wanted) {
        return Problem.misuse("A transaction needs the isolation level " + wanted + ", but the request has already"
                + " written, taken a lock or begun another transaction. Declare the level on the handler's first"
                + " transaction, and lock inside it. The request was rolled back.");
    }

    private static Isolation level(TransactionDefinition definition) {
        return switch (definition.getIsolationLevel()) {
            case TransactionDefinition.ISOLATION_READ_UNCOMMITTED -> Isolation.READ_UNCOMMITTED;
            case TransactionDefinition.ISOLATION_READ_COMMITTED -> Isolation.READ_COMMITTED;
            case TransactionDefinition.ISOLATION_REPEATABLE_READ -> Isolation.REPEATABLE_READ;
            case TransactionDefinition.ISOLATION_SERIALIZABLE -> Isolation.SERIALIZABLE;
            default -> Isolation.SESSION;
        };
    }

    /** Records a statement before it can be executed, and returns the statement to use in its place. */
    Statement track(String sql, Statement statement) {
        StatementKind kind = kinds.apply(sql);
        if (kind == StatementKind.READ) {
            return statement;
        }
        Statement tracked = writeTracker.add(sql, kind, statement);
        requireNoRestart();
        return tracked;
    }

    void trackSavepoint() {
        writeTracker.add(false);
        requireNoRestart();
    }

    /** Records access to a batch or the unwrapped connection, whose statements cannot be tracked. */
    void assumeWrites() {
        writeTracker.assumeWrites();
        requireNoRestart();
    }

    /**
     * Aborts the request if its transaction is restarting, which would discard a concurrent write. Callers record the
     * write first, so either the restart sees the write, or the write sees the restart.
     */
    private void requireNoRestart() {
        Problem problem;
        synchronized (this) {
            problem = isRestarting ? isolationConflict(level) : null;
        }
        if (problem != null) {
            stop.accept(problem);
            throw problem;
        }
    }
}
