package io.reactivelock.chaos.fault;

import static io.reactivelock.Waiting.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.AbstractRedisClient;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.api.StatefulConnection;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.reactive.RedisReactiveCommands;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.resource.ClientResources;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

@Tag("nightly")
class FailoverFaultsTest {
    @ParameterizedTest
    @EnumSource(names = {"SENTINEL", "CLUSTER"})
    void replacesMasters(ChaosTopology topology) {
        try (TestServers test = new TestServers(topology)) {
            assertClientsUseTheProxies(test);

            Set<Integer> first = get(test.servers.masters());
            test.inject("redis failover", new SplittableRandom(1));
            Set<Integer> second = get(test.servers.masters());
            assertThat(second).isNotEqualTo(first).hasSameSizeAs(first);

            assertLosesWrites(test, second);
        }
    }

    private static void assertClientsUseTheProxies(TestServers test) {
        RedisAddress address = test.servers.redis();
        ClientResources resources = address.resources();
        try (AbstractRedisClient client = client(address, resources)) {
            StatefulConnection<String, String> connection =
                    client instanceof RedisClusterClient cluster ? cluster.connect() : ((RedisClient) client).connect();
            assertThat(connection.isOpen()).isTrue();
            assertThat(test.servers.redisLinks())
                    .anySatisfy(link -> assertThat(link.proxy().accepted()).isPositive());
        } finally {
            resources.shutdown(0, 30, TimeUnit.SECONDS).awaitUninterruptibly();
        }
    }

    private static AbstractRedisClient client(RedisAddress address, ClientResources resources) {
        return address.topology() == ChaosTopology.CLUSTER
                ? RedisClusterClient.create(resources, address.uri())
                : RedisClient.create(resources, address.uri());
    }

    /** Asserts that the failover loses some of the writes that the masters had acknowledged. */
    private static void assertLosesWrites(TestServers test, Set<Integer> masters) {
        List<StatefulRedisConnection<String, String>> connections =
                masters.stream().map(test::connect).toList();
        connections.forEach(FailoverFaultsTest::writeReplicatedKey);
        Mono<Void> injection = test.fault("redis failover, writes lost")
                .inject(new MaximalRandom(true))
                .cache();
        List<String> answered = get(Flux.merge(
                        injection.then(Mono.<String>empty()),
                        Flux.fromIterable(connections)
                                .flatMap(connection -> writes(connection).takeUntilOther(injection)))
                .collectList());
        connections.forEach(StatefulRedisConnection::close);

        List<String> kept = get(Flux.fromIterable(get(test.servers.masters()))
                .flatMap(port -> test.servers
                        .nodes()
                        .control()
                        .ask(port, redis -> redis.keys("*").collectList()))
                .flatMapIterable(keys -> keys)
                .collectList());
        assertThat(kept).isNotEmpty();
        assertThat(answered).isNotEmpty();
        assertThat(kept.containsAll(answered)).isFalse();
    }

    /** Writes a replicated key before the fault, which may begin before the concurrent writes. */
    private static void writeReplicatedKey(StatefulRedisConnection<String, String> connection) {
        Mono<Long> replicas = writes(connection)
                .next()
                .then(connection.commands(RedisReactiveCommands.factory()).waitForReplication(1, 10_000));
        assertThat(get(replicas)).isPositive();
    }

    /**
     * Emits each key that the server acknowledges, until the server dies. A Cluster node refuses keys of other nodes.
     */
    private static Flux<String> writes(StatefulRedisConnection<String, String> connection) {
        return Flux.range(0, Integer.MAX_VALUE)
                .concatMap(
                        number -> connection
                                .commands(RedisReactiveCommands.factory())
                                .set("key-" + number, "1")
                                .map(answer -> "key-" + number)
                                .onErrorComplete(RedisCommandExecutionException.class)
                                .delaySubscription(Duration.ofMillis(1)),
                        1)
                .onErrorComplete();
    }
}
