package io.reactivelock.spring.internal.aop;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.spring.Locked;
import io.reactivelock.spring.locked.LockedContexts;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;

class LockedAsyncTest {
    private final ApplicationContextRunner application =
            LockedContexts.withLocks().withUserConfiguration(AsyncSupport.class).withBean(Exports.class);

    @EnableAsync
    static class AsyncSupport {}

    static class Exports {
        @Async
        @Locked(name = "export", leaseTime = "10m", onBusy = Locked.OnBusy.SKIP)
        public CompletableFuture<String> run(CompletableFuture<String> result) {
            return result;
        }
    }

    @Test
    void holdsTheLockUntilTheFutureCompletes() {
        application.run(context -> {
            Exports exports = context.getBean(Exports.class);
            CompletableFuture<String> work = new CompletableFuture<>();
            CompletableFuture<String> first = exports.run(work);
            waitUntil(() -> work.getNumberOfDependents() > 0);

            assertThat(exports.run(CompletableFuture.completedFuture("second")))
                    .succeedsWithin(PATIENCE)
                    .isNull();
            work.complete("first");
            assertThat(first).succeedsWithin(PATIENCE).isEqualTo("first");
        });
    }

    @Test
    void passesOnTheFailureOfTheFuture() {
        IOException failure = new IOException("the disk is full");
        application.run(
                context -> assertThat(context.getBean(Exports.class).run(CompletableFuture.failedFuture(failure)))
                        .failsWithin(PATIENCE)
                        .withThrowableThat()
                        .havingRootCause()
                        .isSameAs(failure));
    }
}
