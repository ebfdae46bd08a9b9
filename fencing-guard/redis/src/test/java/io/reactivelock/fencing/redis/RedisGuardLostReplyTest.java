package io.reactivelock.fencing.redis;

import static io.reactivelock.fencing.RecordGuardContract.PATIENCE;
import static io.reactivelock.fencing.RecordGuardContract.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.ScriptOutputType;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.reactive.RedisReactiveCommands;
import io.reactivelock.FencingToken;
import io.reactivelock.fencing.RecordFencingGuard;
import io.reactivelock.fencing.RecordGuardLostReplyContract;
import io.reactivelock.fencing.RecordGuardRestartContract;
import io.reactivelock.testservers.RedisServer;
import io.reactivelock.testservers.Refusal;
import io.reactivelock.testservers.TcpFaults.Cut;
import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

@Tag("full")
class RedisGuardLostReplyTest implements RecordGuardLostReplyContract, RecordGuardRestartContract {
    private RedisServer server;
    private TcpProxy proxy;
    private RedisClient client;
    private StatefulRedisConnection<String, String> admin;
    private RedisFencingGuard guard;

    @BeforeEach
    void open() {
        server = RedisServer.start();
        proxy = TcpProxy.to(server.host(), server.port());
        client = RedisClient.create(server.uri());
        admin = client.connect();
        guard = RedisFencingGuard.create(
                client.connect(RedisURI.create(proxy.host(), proxy.port())).commands(RedisReactiveCommands.factory()));
    }

    @AfterEach
    void close() {
        client.shutdown(Duration.ofMillis(1), Duration.ofSeconds(5));
        proxy.close();
        server.close();
    }

    @Test
    @DisplayName("A13: a write succeeds after a load balancer has reset the attempts to reconnect")
    void writesAfterResetReconnects() {
        FencingToken token = advanceAndResetReconnects();

        increment("a", token).block(PATIENCE);

        assertThat(count("a").block(PATIENCE)).isOne();
    }

    @Test
    @DisplayName("A13: a read succeeds after a load balancer has reset the attempts to reconnect")
    void readsAfterResetReconnects() {
        FencingToken token = advanceAndResetReconnects();

        assertThat(guard.highestToken("a").block(PATIENCE)).isEqualTo(token);
    }

    private FencingToken advanceAndResetReconnects() {
        FencingToken token = token(7);
        guard.advance("a", token).block(PATIENCE);
        proxy.refuse();
        long accepted = proxy.accepted();
        proxy.cut(Cut.RESET);
        proxy.whenAccepted(accepted + 5).block(PATIENCE);
        proxy.heal();
        return token;
    }

    @Override
    public TcpProxy proxy() {
        return proxy;
    }

    @Override
    public RecordFencingGuard guard() {
        return guard;
    }

    @Override
    public RecordFencingGuard direct() {
        return RedisFencingGuard.create(admin.commands(RedisReactiveCommands.factory()));
    }

    @Override
    public Mono<Void> increment(String resource, FencingToken token) {
        return guard.eval(resource, token, "return redis.call('INCR', KEYS[1])", ScriptOutputType.INTEGER)
                .then();
    }

    @Override
    public Mono<Long> count(String resource) {
        return admin.commands(RedisReactiveCommands.factory()).get(resource).map(Long::valueOf);
    }

    @Override
    public List<Refusal> refusals() {
        return List.of(
                new Refusal(
                        "READONLY",
                        () -> admin.sync().replicaof(server.host(), server.port()),
                        admin.sync()::replicaofNoOne),
                new Refusal(
                        "OOM",
                        () -> admin.sync().configSet("maxmemory", "1"),
                        () -> admin.sync().configSet("maxmemory", "0")));
    }

    @Override
    public void restartServer() {
        server.kill();
        server.restart();
    }
}
