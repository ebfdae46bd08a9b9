package io.reactivelock.hazelcast;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;

import com.hazelcast.core.HazelcastInstance;
import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.spi.AcquireCommand;
import java.time.Duration;
import reactor.core.publisher.Mono;
import reactor.util.retry.Retry;

/** Creates backends, holders and commands for the tests. */
final class HazelcastFixture {
    static final Duration LEASE = Duration.ofSeconds(30);

    private HazelcastFixture() {}

    /** Returns a backend with a time limit that a busy machine does not reach. */
    static HazelcastLockBackend backend(HazelcastInstance hazelcast) {
        return new HazelcastLockBackend(store(hazelcast));
    }

    static HazelcastRecordStore store(HazelcastInstance hazelcast) {
        return new HazelcastRecordStore(hazelcast, PATIENCE);
    }

    /** A lock name that no other test uses. */
    static String name() {
        return "test:" + holder();
    }

    static AcquireCommand command(String name, Holder holder) {
        return new AcquireCommand(name, holder, LEASE, 0, 1);
    }

    /** Repeats the call with the same holder after a transient failure or a long silence, as the client does. */
    static <T> Mono<T> untilAnswered(Mono<T> call) {
        return call.timeout(
                        Duration.ofSeconds(5),
                        Mono.error(
                                () -> new LockBackendException("", LockBackendException.Kind.UNKNOWN, "silent", null)))
                .retryWhen(Retry.fixedDelay(Long.MAX_VALUE, Duration.ofMillis(10))
                        .filter(e -> e instanceof LockBackendException failure && failure.isTransient()));
    }
}
