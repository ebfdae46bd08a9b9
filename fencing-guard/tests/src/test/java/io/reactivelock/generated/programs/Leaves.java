package io.reactivelock.generated.programs;

import static io.reactivelock.generated.Patience.await;

import io.reactivelock.fencing.FencingGuardException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.IntFunction;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** The steps that touch the connection or the outside world. All styles share them. */
final class Leaves {
    private final Statements statements;
    private final IntFunction<Ledger.Write> writes;
    private final Scene scene;
    private final Journal journal;
    private final SilentTakeover takeover;

    Leaves(
            Statements statements,
            IntFunction<Ledger.Write> writes,
            Scene scene,
            Journal journal,
            SilentTakeover takeover) {
        this.statements = statements;
        this.writes = writes;
        this.scene = scene;
        this.journal = journal;
        this.takeover = takeover;
    }

    /** Returns the executor for the tasks of a style. */
    Executor executor() {
        return scene;
    }

    /** Writes the anchor. A takeover at the start of the work precedes it, so that the first statement is stale. */
    Mono<Void> anchor(Step work) {
        Mono<Void> anchor = scene.counted(statements.write(Form.TEXT, writes.apply(Ledger.ANCHOR)));
        return work.beginsWith(Shape.SILENT_TAKEOVER) ? takeover.run().then(anchor) : anchor;
    }

    /** Returns a step without parts. */
    Mono<Void> of(Step step, Runnable interrupt) {
        return Mono.defer(() -> switch (step.shape()) {
            case WRITE -> write(step.form());
            case HELD_WRITE ->
                Mono.defer(() -> {
                            interruptUntil(step.moment(), interrupt);
                            scene.hold(step.moment());
                            return write(step.form());
                        })
                        .subscribeOn(Schedulers.fromExecutor(scene));
            case OVERTAKEN_WRITE -> {
                await("an interruption", CompletableFuture.runAsync(interrupt, scene));
                yield write(step.form());
            }
            case ABANDONED_WRITE -> Mono.when(write(step.form()), Mono.fromRunnable(() -> scene.execute(interrupt)));
            case BAD_STATEMENT -> {
                journal.noteMistake();
                yield scene.counted(statements.text("INSERT INTO missing VALUES (1)"));
            }
            case FAILURE -> Mono.error(new IllegalStateException("the program failed"));
            case REMOTE -> Mono.create(sink -> scene.execute(statements.replies(), sink::success));
            case SLOW_REMOTE ->
                Mono.create(sink -> {
                    scene.at(step.moment(), () -> scene.execute(statements.replies(), sink::success));
                    interruptUntil(step.moment(), interrupt);
                });
            case HOP -> Mono.create(sink -> scene.execute(sink::success));
            case CONNECTION_CALL -> {
                if (step.call() != ConnectionCall.CLOSE) {
                    journal.noteMistake();
                }
                yield scene.counted(statements.call(step.call())).onErrorComplete(FencingGuardException.class);
            }
            case SILENT_TAKEOVER -> scene.counted(takeover.run());
            default -> throw new AssertionError(step.shape() + " is no leaf");
        });
    }

    /** Runs the half of an early or split write that precedes its part, and emits the other half. */
    Mono<Mono<Void>> firstHalf(Step step) {
        return Mono.defer(() -> {
            if (step.shape() == Shape.EARLY_WRITE) {
                return Mono.just(write(step.form()));
            }
            int number = journal.nextNumber();
            boolean late = noteStart();
            return scene.counted(statements.split(step.form(), writes.apply(number)))
                    .map(rest -> scene.counted(rest.doOnSuccess(done -> journal.noteConfirmed(number, late))));
        });
    }

    private Mono<Void> write(Form form) {
        int number = journal.nextNumber();
        Mono<Void> built = statements.write(form, writes.apply(number));
        return Mono.defer(() -> {
            boolean late = noteStart();
            return scene.counted(built.doOnSuccess(done -> journal.noteConfirmed(number, late)));
        });
    }

    /** Returns whether a write starts after the next holder's read. */
    private boolean noteStart() {
        if (scene.hasReached(Moment.WORK_END)) {
            journal.noteStrayWrite();
        }
        return scene.hasReached(Moment.NEXT_READ);
    }

    private void interruptUntil(Moment moment, Runnable interrupt) {
        if (!scene.hasReached(moment)) {
            scene.execute(interrupt);
        }
    }
}
