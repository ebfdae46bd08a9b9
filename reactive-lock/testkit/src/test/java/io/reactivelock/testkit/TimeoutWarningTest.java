package io.reactivelock.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.ChangesJvm;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.LogCapture;
import io.reactivelock.shared.internal.Standby;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.test.scheduler.VirtualTimeScheduler;

@ChangesJvm("replaces the loggers")
class TimeoutWarningTest {
    @RegisterExtension
    final LogCapture log = new LogCapture();

    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final InMemoryLockBackend store = InMemoryLockBackend.create(time);
    private final LockClient locks =
            LockClient.create(store, LockClientOptions.defaults().scheduler(time));

    private LockRequest held(String name) {
        store.steal(name);
        return LockRequest.of(name).waitTime(Duration.ofSeconds(1));
    }

    private void timeOut(String... names) {
        List.of(names)
                .forEach(name -> locks.acquire(held(name)).onErrorComplete().subscribe());
        time.advanceTimeBy(Duration.ofSeconds(1));
    }

    @Test
    void logsOneTimeoutForEachGroupAndMinute() {
        timeOut("item:1", "order:1");
        timeOut("item:2", "item:3");
        assertThat(log.getErrContent()).hasLineCount(2).contains("'item:1' not acquired", "'order:1' not acquired");

        time.advanceTimeBy(Duration.ofMinutes(1));
        timeOut("item:4");
        assertThat(log.getErrContent()).hasLineCount(3).contains("'item:4'", "(2 more since the last warning)");
    }

    @Test
    void doesNotLogASingleTryOrAFollower() {
        locks.tryAcquire(held("job")).subscribe();
        locks.acquire(held("election"))
                .contextWrite(Standby.on("election"))
                .onErrorComplete()
                .subscribe();
        time.advanceTimeBy(Duration.ofSeconds(2));

        assertThat(log.getErrContent()).isEmpty();
    }
}
