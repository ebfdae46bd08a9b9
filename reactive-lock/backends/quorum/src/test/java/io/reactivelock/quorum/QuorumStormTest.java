package io.reactivelock.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.reactive.RedisReactiveCommands;
import io.lettuce.core.api.sync.RedisCommands;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.LockStorm;
import io.reactivelock.testservers.RedisServer;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import reactor.core.publisher.Mono;

/** Runs a {@link LockStorm} while Redis servers die, lose their data or pause, one at a time. */
@Tag("nightly")
class QuorumStormTest {
    private static final int SERVERS = 3;
    private static final Duration LEASE = Duration.ofSeconds(2);

    private final List<RedisServer> servers =
            Stream.generate(RedisServer::start).limit(SERVERS).toList();
    private final List<RedisClient> drivers = new ArrayList<>();

    @AfterEach
    void close() {
        drivers.forEach(driver -> driver.shutdown(Duration.ZERO, Duration.ofSeconds(5)));
        servers.forEach(RedisServer::close);
    }

    @Test
    @Timeout(3_600)
    @DisplayName("B1, D1: with one server out at a time, no two clients hold a lock, and tokens rise")
    void excludesInAStorm() {
        new LockStorm(LEASE, Duration.ofMillis(10)).expectExclusion(() -> connect(LEASE), this::disturbOne);
    }

    @Test
    @DisplayName("B1, control: two clients hold a lock if all servers lose their data at once")
    void grantsTwiceIfAllServersLoseTheirData() {
        LockStorm storm = new LockStorm(LEASE, Duration.ofSeconds(1));
        RedisClient admin = RedisClient.create();
        drivers.add(admin);
        List<RedisCommands<String, String>> all = servers.stream()
                .map(server -> admin.connect(RedisURI.create(server.uri())).sync())
                .toList();

        // A busy machine needs longer than a lease for three restarts, so the servers are flushed instead.
        storm.run(() -> connect(Duration.ZERO), Duration.ofSeconds(1), random -> {
            for (int i = 0; i < 500 && storm.violations().isEmpty(); i++) {
                all.forEach(RedisCommands::flushall);
                LockStorm.pause(Duration.ofMillis(500), random);
            }
        });

        assertThat(storm.violations()).isNotEmpty();
    }

    private LockBackend connect(Duration restartDelay) {
        return QuorumLockBackend.of(
                servers.stream().map(server -> connect(server, restartDelay)).toArray(LockBackend[]::new));
    }

    private LockBackend connect(RedisServer server, Duration restartDelay) {
        RedisClient driver = RedisClient.create(server.uri());
        drivers.add(driver);
        StatefulRedisConnection<String, String> connection = driver.connect();
        Mono<Duration> uptime = connection
                .commands(RedisReactiveCommands.factory())
                .info("server")
                .map(QuorumStormTest::uptime);
        return RestartDelay.of(RedisLockBackend.create(driver), uptime, restartDelay);
    }

    private static Duration uptime(String info) {
        return info.lines()
                .filter(line -> line.startsWith("uptime_in_seconds:"))
                .map(line -> Duration.ofSeconds(
                        Long.parseLong(line.substring(line.indexOf(':') + 1).strip())))
                .findFirst()
                .orElseThrow();
    }

    /** Disturbs one server, then waits until the leases that it forgot have expired or were renewed there. */
    private void disturbOne(Random random) {
        RedisServer server = servers.get(random.nextInt(SERVERS));
        if (random.nextBoolean()) {
            server.kill();
            LockStorm.pause(Duration.ofSeconds(2), random);
            server.restartEmpty();
        } else {
            signal("-STOP", server);
            LockStorm.pause(Duration.ofSeconds(3), random);
            signal("-CONT", server);
        }
        Mono.delay(LEASE.plusSeconds(1)).block();
    }

    private static void signal(String signal, RedisServer server) {
        try {
            new ProcessBuilder("kill", signal, Long.toString(server.pid().orElseThrow()))
                    .start()
                    .waitFor();
        } catch (IOException | InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }
}
