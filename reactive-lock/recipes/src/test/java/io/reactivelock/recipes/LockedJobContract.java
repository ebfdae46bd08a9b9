package io.reactivelock.recipes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.Lease;
import io.reactivelock.LeaseLostException;
import io.reactivelock.LockRequest;
import io.reactivelock.recipes.JobRun.Outcome;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** The rules of a locked job, on any backend. */
interface LockedJobContract extends RecipeContract {
    @Test
    @DisplayName("I6: while one instance runs the job, the others skip it")
    default void otherInstancesSkipARunningJob() {
        try (RecipeScene scene = new RecipeScene(this)) {
            LockedJob one = LockedJob.create(scene.first, scene.request("a"), "one");
            LockedJob two = LockedJob.create(scene.second, scene.request("a"), "two");
            Sinks.One<String> result = Sinks.one();
            Sinks.Empty<Void> started = Sinks.empty();
            Mono<String> run = one.skipIfHeld(lease -> {
                        started.tryEmitEmpty();
                        return result.asMono();
                    })
                    .cache();
            run.subscribe();
            scene.awaitEnd(started.asMono());

            assertThat(scene.await(two.lastRun()).outcome()).isEqualTo(Outcome.UNFINISHED);
            assertThat(scene.await(two.skipIfHeld(lease -> Mono.just("twice")).hasElement()))
                    .isFalse();

            result.tryEmitValue("once");
            assertThat(scene.await(run)).isEqualTo("once");
            JobRun last = scene.await(two.lastRun());
            assertThat(last.instance()).isEqualTo("one");
            assertThat(last.outcome()).isEqualTo(Outcome.SUCCEEDED);
            assertThat(last.duration()).isNotNull();
            scene.awaitFree("a");
        }
    }

    @Test
    @DisplayName("I6, C10: no instance runs the job again within the minimum hold, even if its client has closed")
    default void skipsTheJobDuringTheMinimumHold() {
        try (RecipeScene scene = new RecipeScene(this)) {
            LockRequest terms = scene.request("a");
            terms = terms.holdAtLeast(terms.leaseTime());
            Mono<Integer> work = Mono.just(1);
            int ran = scene.await(LockedJob.create(scene.first, terms, "one").skipIfHeld(lease -> work));
            assertThat(ran).isEqualTo(1);
            scene.awaitEnd(scene.first.close());
            LockedJob two = LockedJob.create(scene.second, terms, "two");
            assertThat(scene.await(two.skipIfHeld(lease -> work).hasElement())).isFalse();
        }
    }

    @Test
    @DisplayName("I6: the last run reports its outcome")
    default void remembersTheOutcome() {
        try (RecipeScene scene = new RecipeScene(this)) {
            LockedJob job = LockedJob.create(scene.first, scene.request("a"), "one");
            assertThat(scene.await(job.lastRun().hasElement())).isFalse();

            IllegalStateException failure = new IllegalStateException("as planned");
            assertThatThrownBy(() -> scene.await(job.skipIfHeld(lease -> Mono.error(failure))))
                    .isSameAs(failure);
            assertThat(scene.await(job.lastRun()).outcome()).isEqualTo(Outcome.FAILED);

            LockRequest renewed = scene.request("a").renewalInterval(Duration.ofMillis(300));
            Sinks.One<Lease> held = Sinks.one();
            Mono<Object> lost = LockedJob.create(scene.first, renewed, "one")
                    .skipIfHeld(lease -> {
                        held.tryEmitValue(lease);
                        return Mono.never();
                    })
                    .cache();
            lost.subscribe(value -> {}, e -> {});
            scene.takeAway(scene.await(held.asMono()));
            assertThatThrownBy(() -> scene.await(lost)).isInstanceOf(LeaseLostException.class);
            assertThat(scene.await(job.lastRun()).outcome()).isEqualTo(Outcome.LOST);

            Sinks.Empty<Void> started = Sinks.empty();
            var run = job.skipIfHeld(lease -> Mono.never().doOnSubscribe(begun -> started.tryEmitEmpty()))
                    .subscribe();
            scene.awaitEnd(started.asMono());
            run.dispose();
            scene.until(job::lastRun, last -> last.outcome() == Outcome.CANCELLED);
            scene.awaitFree("a");
        }
    }

    @Test
    @DisplayName("I4, A3: a cancel at any moment leaves no lock")
    default void aCancelledJobLeavesNoLock() {
        try (RecipeScene scene = new RecipeScene(this)) {
            AtomicInteger turn = new AtomicInteger();
            scene.cancelAtAnyMoment(cancels(), () -> {
                int i = turn.incrementAndGet();
                return LockedJob.create(i % 2 == 0 ? scene.first : scene.second, scene.request("a" + i % 16), "one")
                        .skipIfHeld(lease -> Mono.never())
                        .flux();
            });
            for (int i = 0; i < 16; i++) {
                scene.awaitFree("a" + i);
            }
        }
    }
}
