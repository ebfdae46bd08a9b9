package io.reactivelock.fencing.redis;

import static io.reactivelock.fencing.RecordGuardContract.PATIENCE;
import static io.reactivelock.fencing.RecordGuardContract.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lettuce.core.ScriptOutputType;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.SlotHash;
import io.lettuce.core.cluster.api.reactive.RedisAdvancedClusterReactiveCommands;
import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.testservers.RedisCluster;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

@Tag("full")
class RedisGuardClusterTest {
    private static RedisCluster cluster;
    private static RedisClusterClient client;
    private static RedisFencingGuard guard;

    private final FencingToken token = token(3);

    @BeforeAll
    static void start() {
        cluster = RedisCluster.start();
        client = RedisClusterClient.create(cluster.uri(0));
        guard = RedisFencingGuard.create(client.connect().commands(RedisAdvancedClusterReactiveCommands.factory()));
    }

    @AfterAll
    static void stop() {
        client.shutdown(Duration.ZERO, Duration.ofSeconds(5));
        cluster.close();
    }

    @Test
    void followsARedirect() {
        guard.advance("moved", token).block(PATIENCE);
        int slot = SlotHash.getSlot("moved");
        cluster.moveSlot(slot, (cluster.nodeOf(slot) + 1) % 3);
        Mono<Long> increment =
                guard.eval("moved", token, "return redis.call('INCR', KEYS[1])", ScriptOutputType.INTEGER);

        assertThat(increment.block(PATIENCE)).isOne();
    }

    @Test
    void reportsAStaleTokenAfterARedirect() {
        guard.advance("stale", token(4)).block(PATIENCE);
        int slot = SlotHash.getSlot("stale");
        cluster.moveSlot(slot, (cluster.nodeOf(slot) + 1) % 3);

        assertThatThrownBy(() -> guard.set("stale", token, "7").block(PATIENCE))
                .isInstanceOf(StaleTokenException.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"a}b", "}a", "a{}b"})
    void rejectsAClosingBraceWithoutAHashTag(String key) {
        assertRejected(guard.advance(key, token), "needs a hash tag");
        assertRejected(guard.set(key, token, "7"), "needs a hash tag");
    }

    @Test
    void rejectsAKeyThatSharesItsFenceWithTheSameKeyInBraces() {
        guard.advance("{twin}", token).block(PATIENCE);

        assertRejected(guard.advance("twin", token(4)), "share one fence");

        guard.set("{twin}", token, "7").block(PATIENCE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"{a}:b", "{a}{b}", "{{c}}", "a{b"})
    void acceptsOtherBraces(String key) {
        guard.advance(key, token).then(guard.set(key, token, "7")).block(PATIENCE);

        assertThat(guard.highestToken(key).block(PATIENCE)).isEqualTo(token);
    }

    private static void assertRejected(Mono<Void> call, String rule) {
        assertThatThrownBy(() -> call.block(PATIENCE))
                .hasMessageContaining(rule)
                .isInstanceOfSatisfying(
                        FencingGuardException.class, e -> assertThat(e.kind()).isEqualTo(Kind.PERMANENT));
    }
}
