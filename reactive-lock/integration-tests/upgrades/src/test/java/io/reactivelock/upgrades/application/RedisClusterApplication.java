package io.reactivelock.upgrades.application;

import io.lettuce.core.cluster.RedisClusterClient;
import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.redis.RedisFencingGuard;
import io.reactivelock.redis.RedisLockBackend;
import java.util.List;
import reactor.core.publisher.Mono;

/** The address is the URI of a node. */
public final class RedisClusterApplication implements GuardedApplication {
    private final RedisClusterClient client;
    private final RedisLockBackend backend;
    private final RedisFencingGuard guard;

    public RedisClusterApplication(List<String> address) {
        client = RedisClusterClient.create(address.get(0));
        backend = RedisLockBackend.create(client);
        guard = RedisFencingGuard.create(client.connect().reactive());
    }

    @Override
    public RedisLockBackend backend() {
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
