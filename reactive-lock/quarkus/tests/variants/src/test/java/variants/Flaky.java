package variants;

import io.quarkus.scheduler.Scheduled;
import io.reactivelock.LockClient;
import io.reactivelock.blocking.HeldLock;
import io.reactivelock.quarkus.Locked;
import io.reactivelock.testkit.InMemoryLockBackend;
import jakarta.enterprise.inject.Produces;
import jakarta.inject.Singleton;
import java.util.List;
import org.eclipse.microprofile.faulttolerance.Retry;

/** A bean whose attempts fail. */
@Singleton
class Flaky {
    int jobStarts;

    @Produces
    @Singleton
    static LockClient locks() {
        return LockClient.create(InMemoryLockBackend.create());
    }

    @Retry(maxRetries = 1)
    @Scheduled(every = "P365D")
    @Locked(value = "job:failing", oncePerPeriod = true, fenced = false)
    void job() {
        throw new IllegalStateException("start " + ++jobStarts);
    }

    /** Adds the token of each attempt to the list. */
    @Retry
    @Locked(value = "a", fenced = false)
    void run(List<Long> tokens) {
        tokens.add(HeldLock.current().orElseThrow().token().value());
        if (tokens.size() == 1) {
            throw new IllegalStateException("first attempt");
        }
    }
}
