package io.reactivelock.upgrades.application;

import io.lettuce.core.RedisClient;
import io.lettuce.core.api.reactive.RedisReactiveCommands;
import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.redis.RedisFencingGuard;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spi.LockBackend;
import java.util.List;
import java.util.function.UnaryOperator;
import reactor.core.publisher.Mono;

/** The address is a Redis URI. */
public class RedisApplication implements GuardedApplication {
    private final RedisClient client;
    private final RedisLockBackend backend;
    private final RedisFencingGuard guard;

    public RedisApplication(List<String> address) {
        this(address, UnaryOperator.identity());
    }

    RedisApplication(List<String> address, UnaryOperator<RedisLockBackend> options) {
        client = RedisClient.create(address.get(0));
        backend = options.apply(RedisLockBackend.create(client));
        guard = RedisFencingGuard.create(client.connect().commands(RedisReactiveCommands.factory()));
    }

    @Override
    public LockBackend backend() {
        return backend;
    }

    @Override
    public FencingGuard guard() {
        return guard;
    }

    @Override
    public Mono<Void> write(FencingToken token) {
        return guard.set(Scenario.RESOURCE, token, "7");
    }

    @Override
    public void close() {
        GuardedApplication.super.close();
        client.shutdown();
    }
}
