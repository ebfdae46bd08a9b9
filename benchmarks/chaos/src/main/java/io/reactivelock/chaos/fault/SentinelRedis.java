package io.reactivelock.chaos.fault;

import io.reactivelock.testservers.RedisSentinel;
import io.reactivelock.testservers.RedisServer;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.random.RandomGenerator;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** A master and two replicas, watched by three sentinels. */
final class SentinelRedis implements Deployment {
    private final RedisSentinel redis;

    SentinelRedis(Map<String, String> environment) {
        redis = RedisSentinel.start(environment, Deployment.persistent());
    }

    @Override
    public ChaosTopology topology() {
        return ChaosTopology.SENTINEL;
    }

    @Override
    public String uri() {
        return redis.uri();
    }

    @Override
    public List<RedisServer> servers() {
        return redis.servers();
    }

    @Override
    public Mono<Set<Integer>> masters() {
        return Mono.fromCallable(redis::masterPort)
                .subscribeOn(Schedulers.boundedElastic())
                .map(Set::of);
    }

    /** A former master keeps granting locks until it is demoted, even after the sentinels have replaced it. */
    @Override
    public Mono<Void> settled() {
        return step(redis::awaitOneMaster);
    }

    @Override
    public List<Fault> failovers(RedisNodes nodes) {
        return List.of(
                FunctionFault.of(
                        "redis failover",
                        Set.of(RelaxedGuarantee.DURABLE_GRANTS),
                        random -> nodes.exclusively(random, master -> orderlyFailover(master))),
                FunctionFault.of(
                        "redis failover, writes lost",
                        Set.of(RelaxedGuarantee.DURABLE_GRANTS),
                        random -> nodes.exclusively(random, master -> losingFailover(random, master))));
    }

    private Mono<Void> orderlyFailover(RedisServer master) {
        return Mono.usingWhen(Mono.just(master), former -> step(redis::failOver), former -> step(() -> follow(former)));
    }

    /** Loses the writes that the master acknowledges after its isolation. */
    private Mono<Void> losingFailover(RandomGenerator random, RedisServer master) {
        Mono<Void> loss = step(redis::stopReplication)
                .then(Mono.delay(FunctionFault.between(random, 100, 500)))
                .then(step(master::kill))
                .then(step(redis::failOver));
        return Mono.usingWhen(Mono.just(master), killed -> loss, killed -> step(() -> comeBack(killed)));
    }

    /** Restarts the killed master with replication enabled, and without the lost writes. */
    private void comeBack(RedisServer killed) {
        killed.restartEmpty();
        follow(killed);
    }

    /** Demotes the former master, also after an incomplete failover. Until then, its locks can be granted twice. */
    private void follow(RedisServer former) {
        if (redis.masterPort() != former.port()) {
            redis.demote(former.port());
        }
        redis.awaitCalm();
    }

    private static Mono<Void> step(Runnable step) {
        return RedisNodes.blocking(step);
    }

    @Override
    public void close() {
        redis.close();
    }
}
