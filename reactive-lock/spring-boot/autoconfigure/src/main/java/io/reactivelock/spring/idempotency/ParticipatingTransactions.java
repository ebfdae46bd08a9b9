package io.reactivelock.spring.idempotency;

import io.r2dbc.spi.Statement;
import io.reactivelock.fencing.internal.Isolation;
import io.reactivelock.fencing.internal.text.StatementKind;
import io.reactivelock.idempotency.internal.Problem;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import org.springframework.transaction.TransactionDefinition;
import reactor.core.publisher.Mono;

/**
 * The application's transactions inside that of a request. Each would have its own isolation level without the key.
 * Thread-safe. (R12)
 *
 * <pre>
 * a part begins, and the request has    the request's transaction
 * ------------------------------------  ---------------------------------------------------------------
 * no effect and no other part           begins again, for another level or after a failed part
 * otherwise, a level that is enough     stays
 * otherwise                             rolls back, and the client gets the rule
 * </pre>
 */
final class ParticipatingTransactions {
    private final Function<Isolation, Mono<Void>> restart;
    private final Consumer<Problem> stop;
    private final Function<String, StatementKind> kinds;
    private final Mono<Isolation> ofSession;
    private final WriteTracker effects = new WriteTracker();
    private final Set<Part> running = new HashSet<>();
    private Isolation level = Isolation.SESSION;
    private Mono<Void> ready = Mono.empty();
    private boolean isRestarting;
    private boolean hasFailedPart;

    /** @param stop ends the request, so that no exception handler can hide the problem */
    ParticipatingTransactions(
            Function<Isolation, Mono<Void>> restart,
            Mono<Isolation> ofSession,
            Consumer<Problem> stop,
            Function<String, StatementKind> kinds) {
        this.restart = restart;
        this.stop = stop;
        this.kinds = kinds;
        this.ofSession = ofSession.cache();
    }

    /** One transaction of the application. */
    final class Part {
        private final long start = effects.position();
        private final boolean isReadOnly;
        private final Mono<Void> begin;

        private Part(boolean isReadOnly, Mono<Void> begin) {
            this.isReadOnly = isReadOnly;
            this.begin = begin;
        }

        /** Completes when the transaction has the level of this part. Never ends if the request must stop. */
        Mono<Void> begin() {
            return begin.onErrorResume(error -> {
                stop.accept(error instanceof Problem problem ? problem : Problem.ofDatabase(error));
                return Mono.never();
            });
        }

        boolean hasEffects() {
            return effects.existSince(start, isReadOnly);
        }

        /** Returns whether no other part is running. */
        boolean end(boolean hasFailed) {
            synchronized (ParticipatingTransactions.this) {
                hasFailedPart |= hasFailed && !isReadOnly;
                running.remove(this);
                return running.isEmpty();
            }
        }
    }

    /** @param isInner whether another part encloses this one, so that Spring ignores its level without a key too */
    synchronized Part add(TransactionDefinition definition, boolean isInner) {
        if (definition.getPropagationBehavior() == TransactionDefinition.PROPAGATION_SUPPORTS) {
            return new Part(definition.isReadOnly(), ready); // it would have no transaction
        }
        Isolation wanted = isInner && !running.isEmpty() ? level : level(definition);
        Mono<Void> begin = ready;
        if (running.isEmpty() && !isRestarting && !effects.existSince(0, false)) {
            if (wanted != level || hasFailedPart) {
                begin = restart(wanted);
            }
        } else if (wanted != level && (wanted != Isolation.SESSION || running.isEmpty())) {
            begin = ready.then(require(level, wanted));
        }
        Part part = new Part(definition.isReadOnly(), begin);
        running.add(part);
        return part;
    }

    private Mono<Void> restart(Isolation wanted) {
        level = wanted;
        hasFailedPart = false;
        isRestarting = true;
        ready = restart.apply(wanted).doOnSuccess(done -> restarted()).cache();
        return ready;
    }

    private synchronized void restarted() {
        isRestarting = false;
    }

    private Mono<Void> require(Isolation current, Isolation wanted) {
        return Mono.zip(known(current), known(wanted))
                .filter(levels -> levels.getT1().compareTo(levels.getT2()) < 0)
                .flatMap(levels -> Mono.error(tooLate(levels.getT2())));
    }

    private Mono<Isolation> known(Isolation value) {
        return value == Isolation.SESSION ? ofSession : Mono.just(value);
    }

    private static Problem tooLate(Isolation wanted) {
        return Problem.misuse("A transaction needs the isolation level " + wanted + ", but the request has already"
                + " written or begun another transaction. Declare the level on the handler's first transaction."
                + " The request was rolled back.");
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

    /** Notes a statement before it can be sent, and returns the object to use. */
    Statement note(String sql, Statement statement) {
        StatementKind kind = kinds.apply(sql);
        if (kind == StatementKind.READ) {
            return statement;
        }
        Statement noted = effects.add(sql, kind, statement);
        requireNoRestart();
        return noted;
    }

    void noteSavepoint() {
        effects.add(false);
        requireNoRestart();
    }

    /** Notes a batch, or the driver's own connection. */
    void noteUnseen() {
        effects.addUnseen();
        requireNoRestart();
    }

    /** A restart would drop a concurrent write. The effect is noted first, so either side sees the other. */
    private void requireNoRestart() {
        Problem problem;
        synchronized (this) {
            problem = isRestarting ? tooLate(level) : null;
        }
        if (problem != null) {
            stop.accept(problem);
            throw problem;
        }
    }
}
