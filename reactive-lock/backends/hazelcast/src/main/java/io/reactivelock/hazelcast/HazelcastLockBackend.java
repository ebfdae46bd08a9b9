package io.reactivelock.hazelcast;

import com.hazelcast.core.HazelcastInstance;
import io.reactivelock.record.RecordLockBackend;
import io.reactivelock.spi.Consistency;
import io.reactivelock.spi.DelegatingLockBackend;
import java.time.Duration;
import java.util.Objects;

/**
 * A lock backend for the CP subsystem of Hazelcast 5, with one {@code IAtomicReference} per lock.
 *
 * <pre>{@code
 * HazelcastLockBackend backend = HazelcastLockBackend.create(hazelcast); // a member or a client
 * LockClient locks = LockClient.create(backend);
 * }</pre>
 *
 * <p>The CP subsystem needs at least three members, and a licence from Hazelcast 5.5. The backend rejects the unsafe
 * mode. A failover grants no lock twice ({@link Consistency#LINEARIZABLE}). Use a fencing guard anyway, because a
 * holder can pause before it writes.
 *
 * <p><b>A plain rolling restart stops all locks.</b> Without CP persistence, promote each restarted member to a CP
 * member before the next restart; see {@code docs/stores/records.md}. Requests time out after 5 s.
 *
 * <p>Waiters poll. Hazelcast dates no write, so a dead holder delays the next client by a whole lease time from that
 * client's first read, which logs a warning; see {@link RecordLockBackend}. Each lock
 * name occupies memory on every CP member forever.
 *
 * <p>Thread-safe. The backend does not shut down the Hazelcast instance.
 */
public final class HazelcastLockBackend extends DelegatingLockBackend {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    HazelcastLockBackend(HazelcastRecordStore store) {
        super(new RecordLockBackend(store, Consistency.LINEARIZABLE));
    }

    /**
     * Creates a backend that stores its locks in the CP group {@code reactive-lock}.
     *
     * @param hazelcast a member or a client of the cluster; the backend does not shut it down
     * @return the backend
     */
    public static HazelcastLockBackend create(HazelcastInstance hazelcast) {
        return new HazelcastLockBackend(
                new HazelcastRecordStore(Objects.requireNonNull(hazelcast, "hazelcast"), TIMEOUT));
    }
}
