package variants;

import io.reactivelock.LockClient;
import io.reactivelock.blocking.HeldLock;
import io.reactivelock.quarkus.Locked;
import io.reactivelock.testkit.InMemoryLockBackend;
import jakarta.enterprise.inject.Produces;
import jakarta.inject.Singleton;
import java.util.List;
import org.eclipse.microprofile.faulttolerance.Retry;

/** A bean whose first attempt fails. */
@Singleton
class Flaky {
    @Produces
    @Singleton
    static LockClient locks() {
        return LockClient.create(InMemoryLockBackend.create());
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
