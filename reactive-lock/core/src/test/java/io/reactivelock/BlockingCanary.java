package io.reactivelock;

import static io.reactivelock.Waiting.PATIENCE;

import java.util.concurrent.locks.ReentrantLock;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.blockhound.BlockHound;
import reactor.blockhound.BlockingOperationError;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.test.StepVerifier;

/** Installs BlockHound for a test class, and proves in the same JVM that it detects a blocking call. */
@Tag("blocking-calls")
public interface BlockingCanary {
    @BeforeAll
    static void install() {
        BlockHound.install();
    }

    @Test
    @DisplayName("G1, canary: a blocking call is detected")
    default void detectsABlockingCall() {
        StepVerifier.create(Mono.fromCallable(() -> {
                            Thread.sleep(1);
                            return true;
                        })
                        .subscribeOn(Schedulers.parallel()))
                .expectError(BlockingOperationError.class)
                .verify(PATIENCE);
    }

    @Test
    @DisplayName("G1, canary: waiting for a briefly held JDK lock is allowed")
    default void allowsShortLocks() {
        ReentrantLock lock = new ReentrantLock();
        lock.lock();
        Mono<Boolean> met = Mono.fromCallable(() -> {
                    lock.lock();
                    try {
                        return true;
                    } finally {
                        lock.unlock();
                    }
                })
                .subscribeOn(Schedulers.parallel());

        StepVerifier.create(met)
                .then(() -> {
                    while (!lock.hasQueuedThreads()) {
                        Thread.onSpinWait();
                    }
                    lock.unlock();
                })
                .expectNext(true)
                .expectComplete()
                .verify(PATIENCE);
    }
}
