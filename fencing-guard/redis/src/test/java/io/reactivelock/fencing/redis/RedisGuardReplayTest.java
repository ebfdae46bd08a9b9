package io.reactivelock.fencing.redis;

import static io.reactivelock.fencing.RecordGuardContract.PATIENCE;
import static io.reactivelock.fencing.RecordGuardContract.newResource;
import static io.reactivelock.fencing.RecordGuardContract.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.ScriptOutputType;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.reactive.RedisReactiveCommands;
import io.lettuce.core.api.reactive.RedisScriptingReactiveCommands;
import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.testservers.RedisExtension;
import io.reactivelock.testservers.TcpFaults.Cut;
import io.reactivelock.testservers.TcpProxy;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import reactor.core.publisher.Mono;

/** E9: a call has its effect, its reply is lost with the connection, and Lettuce reconnects. */
@Tag("full")
class RedisGuardReplayTest {
    @RegisterExtension
    static final RedisExtension REDIS = new RedisExtension();

    private final String key = newResource();
    private final String fence = "fence:{" + key + "}";
    private final FencingToken token = token(3);
    private RedisClient client;
    private TcpProxy proxy;
    private StatefulRedisConnection<String, String> direct;
    private StatefulRedisConnection<String, String> proxied;
    private RedisFencingGuard guard;

    @BeforeEach
    void open() {
        client = RedisClient.create(REDIS.server().uri());
        proxy = TcpProxy.to(REDIS.server().host(), REDIS.server().port());
        direct = client.connect();
        proxied = client.connect(RedisURI.create(proxy.host(), proxy.port()));
        guard = RedisFencingGuard.create(proxied.commands(RedisReactiveCommands.factory()));
        direct.sync().set(key, "100");
        guard.advance(key, token).block(PATIENCE);
    }

    @AfterEach
    void close() {
        client.shutdown(Duration.ofMillis(1), Duration.ofSeconds(5));
        proxy.close();
    }

    @ParameterizedTest
    @EnumSource(Cut.class)
    void runsAScriptOnce(Cut cut) {
        Mono<Long> debit = guard.eval(key, token, "return redis.call('DECRBY', KEYS[1], 10)", ScriptOutputType.INTEGER);

        assertUnknown(loseReply(debit, key, () -> {}, cut));

        assertThat(direct.sync().get(key)).isEqualTo("90");
        // A reset fails the call before Lettuce drops the connection, where the next script would be lost too.
        proxy.whenAccepted(2).block(PATIENCE);
        assertThat(debit.block(PATIENCE)).as("a new subscription").isEqualTo(80);
    }

    @Test
    void repeatsASet() {
        loseReply(guard.set(key, token, "7"), key, () -> {}, Cut.FIN).block(PATIENCE);

        assertThat(direct.sync().get(key)).isEqualTo("7");
    }

    @Test
    void reportsAnOvertakenSetAsUnknown() {
        assertUnknown(loseReply(guard.set(key, token, "7"), key, this::overtake, Cut.FIN));
    }

    @Test
    void reportsAnOvertakenAdvanceAsUnconfirmed() {
        Mono<?> advance = loseReply(guard.advance(key, token(4)), fence, this::overtake, Cut.FIN);

        assertThatThrownBy(() -> advance.block(PATIENCE))
                .isInstanceOfSatisfying(
                        FencingGuardException.class,
                        e -> assertThat(e.isTransient()).isTrue())
                .hasMessageContaining("unconfirmed");
    }

    @Test
    void reportsFenceOffAsUnknownIfItsFenceIsDeletedMeanwhile() {
        assertUnknown(
                loseReply(guard.fenceOff(key, 4), fence, () -> direct.sync().del(fence), Cut.FIN));
    }

    @Test
    void reportsAWriteOnAClosedConnectionAsUnknown() {
        assertUnknown(loseReply(guard.set(key, token, "7"), key, proxied::close, Cut.FIN));
    }

    @Test
    void rejectsAScriptThatAWrapperCouldRunTwice() {
        Mono<Long> debit =
                onAWrapper().eval(key, token, "return redis.call('DECRBY', KEYS[1], 10)", ScriptOutputType.INTEGER);

        assertThatThrownBy(() -> debit.block(PATIENCE))
                .hasFieldOrPropertyWithValue("kind", FencingGuardException.Kind.PERMANENT)
                .hasMessageContaining("pass the connection's own commands");
        assertThat(direct.sync().get(key)).isEqualTo("100");
    }

    @SuppressWarnings("unchecked") // a class literal has no type parameters
    private RedisFencingGuard onAWrapper() {
        return RedisFencingGuard.create((RedisScriptingReactiveCommands<String, String>) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {RedisScriptingReactiveCommands.class},
                (wrapper, method, arguments) ->
                        method.invoke(proxied.commands(RedisReactiveCommands.factory()), arguments)));
    }

    @Test
    void reportsTheFailedWriteOfAWrapperAsUnknown() {
        guard = onAWrapper();

        assertUnknown(loseReply(guard.set(key, token, "7"), key, this::overtake, Cut.FIN));

        assertThatThrownBy(() -> guard.advance(key, token).block(PATIENCE)).isInstanceOf(StaleTokenException.class);
    }

    private void overtake() {
        RedisFencingGuard.create(direct.commands(RedisReactiveCommands.factory()))
                .advance(key, token(9))
                .block(PATIENCE);
    }

    private Mono<?> loseReply(Mono<?> call, String changedKey, Runnable meanwhile, Cut cut) {
        String before = direct.sync().get(changedKey);
        proxy.holdReplies();
        CompletableFuture<?> result = call.toFuture();
        direct.commands(RedisReactiveCommands.factory())
                .get(changedKey)
                .filter(value -> !value.equals(before))
                .repeatWhenEmpty(reads -> reads.delayElements(Duration.ofMillis(5)))
                .block(PATIENCE);
        meanwhile.run();
        proxy.cut(cut);
        proxy.heal();
        return Mono.fromFuture(result);
    }

    private static void assertUnknown(Mono<?> call) {
        assertThatThrownBy(() -> call.block(PATIENCE))
                .isInstanceOfSatisfying(
                        FencingGuardException.class,
                        e -> assertThat(e.kind()).isEqualTo(FencingGuardException.Kind.UNKNOWN));
    }
}
