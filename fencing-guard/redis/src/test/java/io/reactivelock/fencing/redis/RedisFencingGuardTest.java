package io.reactivelock.fencing.redis;

import static io.reactivelock.fencing.RecordGuardContract.newResource;
import static io.reactivelock.fencing.RecordGuardContract.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.RedisURI;
import io.lettuce.core.ScriptOutputType;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.reactive.RedisReactiveCommands;
import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.RecordFencingGuard;
import io.reactivelock.fencing.RecordGuardContract;
import io.reactivelock.testservers.RedisExtension;
import io.reactivelock.testservers.RedisServer;
import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Mono;

@Tag("delayed")
@Tag("full")
class RedisFencingGuardTest implements RecordGuardContract {
    @RegisterExtension
    static final RedisExtension REDIS = new RedisExtension();

    private static RedisClient client;
    private static StatefulRedisConnection<String, String> connection;
    private static RedisFencingGuard guard;

    @BeforeAll
    static void connect() {
        client = RedisClient.create(REDIS.server().uri());
        connection = client.connect();
        guard = RedisFencingGuard.create(connection.commands(RedisReactiveCommands.factory()));
    }

    @AfterAll
    static void close() {
        client.shutdown(Duration.ZERO, Duration.ofSeconds(5));
    }

    @Override
    public RecordFencingGuard guard() {
        return guard;
    }

    @Override
    public Mono<Void> write(String resource, FencingToken token, String value) {
        return guard.set(resource, token, value);
    }

    @Override
    public Mono<Void> overwrite(String resource, String value) {
        return connection
                .commands(RedisReactiveCommands.factory())
                .set(resource, value)
                .then();
    }

    @Override
    public Mono<String> read(String resource) {
        return connection.commands(RedisReactiveCommands.factory()).get(resource);
    }

    @Test
    @DisplayName("A user's script sees only its own key and arguments, and its error passes through")
    void runsAScript() {
        String resource = newResource();
        FencingToken token = token(3);
        guard.advance(resource, token).block(PATIENCE);
        Mono<Long> raised = guard.eval(
                resource,
                token,
                "return redis.call('INCRBY', KEYS[1], ARGV[1]) * 100 + #KEYS * 10 + #ARGV",
                ScriptOutputType.INTEGER,
                "7");
        assertThat(raised.block(PATIENCE)).isEqualTo(711);
        assertThat(raised.block(PATIENCE)).isEqualTo(1411);
        assertThatThrownBy(
                        () -> guard.eval(resource, token, "return redis.call('LPOP', KEYS[1])", ScriptOutputType.VALUE)
                                .block(PATIENCE))
                .isInstanceOf(RedisCommandExecutionException.class)
                .hasMessageContaining("WRONGTYPE");
    }

    @Test
    void acceptsAClosingBraceOnOneServer() {
        String key = newResource() + "}b";
        FencingToken token = token(3);

        guard.advance(key, token).then(guard.set(key, token, "7")).block(PATIENCE);

        assertThat(connection.sync().get("fence:{" + key + "}")).startsWith("3 ");
        assertThat(read(key).block(PATIENCE)).isEqualTo("7");
    }

    @Test
    @DisplayName("A server that rejects writes causes a transient failure, with the error text of every Redis version")
    void reportsAServerThatRejectsWritesAsTransient() {
        for (String setting : List.of("replicaof 127.0.0.1 1", "min-replicas-to-write 1")) {
            try (RedisServer server = RedisServer.start(setting);
                    StatefulRedisConnection<String, String> own = client.connect(RedisURI.create(server.uri()))) {
                Mono<Void> advance = RedisFencingGuard.create(own.commands(RedisReactiveCommands.factory()))
                        .advance("a", token(3));
                if (setting.startsWith("min-replicas") && writesInScripts(own)) {
                    advance.block(PATIENCE);
                    assertThat(own.sync().get("fence:{a}")).startsWith("3 ");
                    continue;
                }
                assertThatThrownBy(() -> advance.block(PATIENCE))
                        .isInstanceOfSatisfying(
                                FencingGuardException.class,
                                e -> assertThat(e.kind()).hasToString("TRANSIENT"));
            }
        }
    }

    /** Asks the server, because Redis ignores {@code min-replicas-to-write} in scripts before 6.2.7. */
    private static boolean writesInScripts(StatefulRedisConnection<String, String> connection) {
        try {
            connection.sync().eval("return redis.call('SET', KEYS[1], 1)", ScriptOutputType.STATUS, "probe");
            return true;
        } catch (RedisCommandExecutionException refused) {
            return false;
        }
    }

    @Test
    @DisplayName("E9: a lost reply leaves the outcome unknown, and the same holder may write again")
    void reportsALostReplyAsUnknownAndAcceptsARepeat() {
        String resource = newResource();
        FencingToken token = token(3);
        guard.advance(resource, token).block(PATIENCE);
        try (TcpProxy proxy = TcpProxy.to(REDIS.server().host(), REDIS.server().port())) {
            RedisURI uri = RedisURI.create(proxy.host(), proxy.port());
            StatefulRedisConnection<String, String> proxied = client.connect(uri);
            RedisFencingGuard far = RedisFencingGuard.create(proxied.commands(RedisReactiveCommands.factory()));
            far.set(resource, token, "one").block(PATIENCE);
            proxied.setTimeout(Duration.ofMillis(300));
            proxy.swallowReplies();
            assertThatThrownBy(() -> far.set(resource, token, "two").block(PATIENCE))
                    .isInstanceOfSatisfying(
                            FencingGuardException.class,
                            e -> assertThat(e.isOutcomeUnknown()).isTrue());
        }
        guard.set(resource, token, "two").block(PATIENCE);
        assertThat(read(resource).block(PATIENCE)).isEqualTo("two");
    }
}
