package io.reactivelock.fencing.internal;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.internal.call.CallRunner;
import io.reactivelock.fencing.internal.call.DatabaseErrors;
import io.reactivelock.fencing.internal.call.GuardTransaction;
import io.reactivelock.fencing.internal.call.Isolation;
import io.reactivelock.fencing.internal.call.MonitoredSession;
import io.reactivelock.fencing.internal.fence.CleanupSql;
import io.reactivelock.fencing.internal.session.FenceErrors.Stage;
import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.shared.internal.Texts;
import java.time.Duration;
import java.util.function.Function;
import reactor.core.publisher.Mono;

/** Runs each step of a cleanup or a refresh in its own transaction, on a newly borrowed connection. */
record CleanupSteps(CallRunner<?> runner, CleanupSql sql, String description) {
    /** Replaces the reply timeout, because a step can scan the whole table. Dead connections are still detected. */
    private static final Duration TIMEOUT = Duration.ofHours(1);

    /** Runs a statement that replies with one row, and may take long. */
    Mono<Reply> query(String statement) {
        return run(session -> session.withRow(session.sendWithoutTimeout(statement)));
    }

    Mono<Reply> run(Function<MonitoredSession<?>, Mono<Reply>> call) {
        GuardTransaction.Plan plan = runner.dialect().unfenced(description, Isolation.READ_COMMITTED);
        return runner.run(
                        plan, transaction -> call.apply(transaction.monitored()).onErrorMap(this::translate))
                .timeout(TIMEOUT, Mono.error(this::timedOut));
    }

    private Throwable translate(Throwable error) {
        DatabaseErrors errors = runner.dialect().errors();
        if (!errors.lacksPrivilege(error)) {
            return errors.translateGuardError(description, Stage.OPEN, error);
        }
        String message = description + ": " + error.getMessage() + "; have an administrator run " + sql.grants();
        return new FencingGuardException(Kind.PERMANENT, message, error);
    }

    private FencingGuardException timedOut() {
        String message = description + ": a step took longer than " + Texts.duration(TIMEOUT) + "; try again";
        return new FencingGuardException(Kind.TRANSIENT, message, null);
    }
}
