package io.reactivelock.chaos.fault;

import io.reactivelock.testservers.RedisServer;
import java.util.List;
import java.util.Set;
import reactor.core.publisher.Mono;

/** The deployment of a topology without Redis. */
record NoRedis(ChaosTopology topology) implements Deployment {

    @Override
    public String uri() {
        return "";
    }

    @Override
    public List<RedisServer> servers() {
        return List.of();
    }

    @Override
    public Mono<Set<Integer>> masters() {
        return Mono.just(Set.of());
    }

    @Override
    public List<Fault> failovers(RedisNodes nodes) {
        return List.of();
    }

    @Override
    public void close() {}
}
