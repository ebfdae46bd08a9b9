package io.reactivelock.quorum;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lettuce.core.RedisClient;
import io.lettuce.core.api.reactive.RedisReactiveCommands;
import io.reactivelock.Lease;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.redis.RedisFencingGuard;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.FaultyLockBackend;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testkit.LockFault;
import io.reactivelock.testservers.RedisServer;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.scheduler.Schedulers;

/** The counter-example of Martin Kleppmann's "How to do distributed locking", with three servers. */
@Tag("full")
class ClockStepTest {
    private static final LockRequest REQUEST =
            LockRequest.of("clock-step").leaseTime(Duration.ofMinutes(10)).withoutRenewal();

    private final SkewedClock clock = new SkewedClock(Schedulers.parallel());
    private final List<InMemoryLockBackend> servers =
            List.of(InMemoryLockBackend.create(), InMemoryLockBackend.create(clock), InMemoryLockBackend.create());

    @Test
    @DisplayName(
            "B12, E1: a step of one server's clock grants a lock twice, and the guard refuses the earlier holder's write")
    void aClockStepGrantsTwiceAndTheGuardRefusesTheStaleWrite() {
        LockClient a = LockClient.create(clientThatCannotReach(2));
        LockClient b = LockClient.create(clientThatCannotReach(0));
        RedisClient redis = RedisClient.create(RedisServer.shared().uri());
        RedisFencingGuard guard = RedisFencingGuard.create(redis.connect().commands(RedisReactiveCommands.factory()));

        Lease first = acquired(a);
        assertThat(b.tryAcquire(REQUEST).blockOptional(PATIENCE)).isEmpty();
        clock.step(Duration.ofMinutes(10));
        Lease second = acquired(b);

        assertThat(first.isValid()).isTrue();
        assertThat(second.isValid()).isTrue();
        guard.advance(REQUEST.name(), second.token())
                .then(guard.set(REQUEST.name(), second.token(), "by the second"))
                .block(PATIENCE);
        assertThatThrownBy(() ->
                        guard.set(REQUEST.name(), first.token(), "by the first").block(PATIENCE))
                .isInstanceOf(StaleTokenException.class);

        a.close().then(b.close()).block(PATIENCE);
        redis.shutdown(Duration.ZERO, PATIENCE);
    }

    private static Lease acquired(LockClient client) {
        return Objects.requireNonNull(client.tryAcquire(REQUEST).block(PATIENCE));
    }

    private LockBackend clientThatCannotReach(int server) {
        List<FaultyLockBackend> connections = servers.stream()
                .map(it -> FaultyLockBackend.around(it, Schedulers.parallel()))
                .toList();
        SimulatedServers.always(connections.get(server), LockFault.refuse(Kind.TRANSIENT));
        return QuorumLockBackend.of(connections.toArray(LockBackend[]::new)).replyTimeout(PATIENCE);
    }
}
