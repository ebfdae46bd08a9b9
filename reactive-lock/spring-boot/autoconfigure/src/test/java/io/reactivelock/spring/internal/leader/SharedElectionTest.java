package io.reactivelock.spring.internal.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.recipes.LeaderElection;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import reactor.core.Disposable;
import reactor.test.scheduler.VirtualTimeScheduler;

@ExtendWith(OutputCaptureExtension.class)
class SharedElectionTest {
    private static final String ERROR = "is led by the application 'shop'";

    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final InMemoryLockBackend store = InMemoryLockBackend.create(time);

    private Disposable join(String application) {
        LockClient locks = LockClient.create(store, LockClientOptions.defaults().scheduler(time));
        Disposable candidate = LeaderElection.create(locks, "pod")
                .application(application)
                .campaign(LockRequest.of("outbox"))
                .subscribe();
        time.advanceTimeBy(Duration.ofMinutes(1));
        return candidate;
    }

    @Test
    void aFollowerReportsALeaderOfAnotherApplication(CapturedOutput log) {
        join("shop");
        join("shop");
        assertThat(log).doesNotContain(ERROR);

        join("billing");
        assertThat(log).containsOnlyOnce(ERROR);
    }

    @Test
    void anEarlierNameOfTheApplicationIsNoError(CapturedOutput log) {
        join("shop").dispose();
        join("");
        join("store");

        assertThat(log).doesNotContain(ERROR);
    }
}
