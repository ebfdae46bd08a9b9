package io.reactivelock.testkit;

import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.spi.LockBackend;
import java.time.Duration;
import org.junit.jupiter.api.extension.ExtendWith;

/** The methods that a test class supplies to all client contracts. */
@ExtendWith(SceneExtension.class)
interface LockSubjectSource {
    /**
     * Returns a backend on the server under test, either a shared or a new instance. A test calls this several times,
     * because it observes the client through a second backend. The contract closes each backend, and may close a new
     * instance while others are still in use.
     */
    LockBackend backend();

    /** Returns the time source of clients and backends. Defaults to real time. */
    default ContractTime time() {
        return ContractTime.real();
    }

    /**
     * Returns a lease time short enough to wait for the expiry, and long enough for a busy machine. Defaults to 3 s.
     */
    default Duration leaseTime() {
        return Duration.ofSeconds(3);
    }

    /**
     * Opens the client under test. Defaults to a plain {@link LockClient}.
     *
     * @param backend the backend to use; closed with the client
     * @param options the options to use
     * @return the client
     */
    default LockSubject open(LockBackend backend, LockClientOptions options) {
        return LockSubject.of(LockClient.create(backend, options));
    }
}
