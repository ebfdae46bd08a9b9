package io.reactivelock.chaos.fault;

import io.lettuce.core.KillArgs;
import io.lettuce.core.api.reactive.RedisReactiveCommands;
import io.lettuce.core.protocol.CommandType;
import io.reactivelock.testservers.RedisServer;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import reactor.core.publisher.Mono;

/** Faults of a Redis server, in every topology. Stalls are too short for other nodes to take the server for dead. */
final class RedisFaults {
    private static final int MAX_STALL_MILLIS = 700;
    /** The most bytes to evict. A lock takes a few hundred bytes. */
    private static final int MAX_EVICTED_BYTES = 100_000;

    private static final Pattern USED_MEMORY = Pattern.compile("used_memory:(\\d+)");

    private final RedisNodes nodes;

    private RedisFaults(RedisNodes nodes) {
        this.nodes = nodes;
    }

    static List<Fault> of(RedisNodes nodes) {
        RedisFaults faults = new RedisFaults(nodes);
        Set<RelaxedGuarantee> dataLoss = Set.of(RelaxedGuarantee.DURABLE_GRANTS);
        return List.of(
                FunctionFault.of("redis kill -9", nodes.relaxedByDeath(), faults::killed),
                FunctionFault.of("redis restart without data", dataLoss, faults::emptied),
                FunctionFault.of("redis SIGSTOP", faults::stopped),
                FunctionFault.of("redis DEBUG SLEEP", faults::asleep),
                FunctionFault.of("redis CLIENT PAUSE", faults::paused),
                FunctionFault.of("redis FLUSHALL", dataLoss, random -> faults.order(random, redis -> redis.flushall())),
                FunctionFault.of("redis eviction", dataLoss, faults::evicted),
                FunctionFault.of("redis SCRIPT FLUSH", random -> faults.order(random, redis -> redis.scriptFlush())),
                FunctionFault.of(
                        "redis CLIENT KILL normal",
                        random -> faults.killClients(random, KillArgs.Builder.typeNormal())),
                FunctionFault.of(
                        "redis CLIENT KILL pubsub",
                        random -> faults.killClients(random, KillArgs.Builder.typePubsub())));
    }

    private Mono<Void> killed(RandomGenerator random) {
        return dead(random, RedisServer::restart);
    }

    private Mono<Void> emptied(RandomGenerator random) {
        return dead(random, RedisServer::restartEmpty);
    }

    private Mono<Void> dead(RandomGenerator random, Consumer<RedisServer> restart) {
        return nodes.exclusively(
                random,
                master -> FunctionFault.during(
                        FunctionFault.between(random, 0, 300),
                        RedisNodes.blocking(master::kill),
                        RedisNodes.blocking(() -> restart.accept(master))));
    }

    private Mono<Void> stopped(RandomGenerator random) {
        return nodes.exclusively(
                random,
                master -> ProcessSignals.stop(stall(random), master.pid().orElseThrow()));
    }

    private Mono<Void> asleep(RandomGenerator random) {
        String seconds = Double.toString(stall(random).toMillis() / 1000.0);
        return nodes.exclusively(
                random,
                master -> ask(master, redis -> RedisControl.command(redis, CommandType.DEBUG, "SLEEP", seconds)));
    }

    /** Pauses the clients. The pause ends by itself. */
    private Mono<Void> paused(RandomGenerator random) {
        Duration time = stall(random);
        String clients = random.nextBoolean() ? "ALL" : "WRITE";
        return nodes.exclusively(
                random,
                master -> ask(
                                master,
                                redis -> RedisControl.command(
                                        redis, CommandType.CLIENT, "PAUSE", Long.toString(time.toMillis()), clients))
                        .then(Mono.delay(time))
                        .then());
    }

    /** Lowers the memory limit. Redis evicts keys until it fits, or else refuses writes until the limit is restored. */
    private Mono<Void> evicted(RandomGenerator random) {
        String policy = random.nextBoolean() ? "allkeys-random" : "allkeys-lru";
        int bytes = random.nextInt(1, MAX_EVICTED_BYTES);
        return nodes.exclusively(
                random,
                master -> FunctionFault.during(
                        FunctionFault.between(random, 10, 200),
                        ask(
                                master,
                                redis -> redis.configSet("maxmemory-policy", policy)
                                        .then(redis.info("memory"))
                                        .flatMap(info -> redis.configSet(
                                                "maxmemory", Long.toString(Math.max(1, usedMemory(info) - bytes))))),
                        nodes.control()
                                .heal(
                                        master.port(),
                                        redis -> redis.configSet("maxmemory", "0")
                                                .then(redis.configSet("maxmemory-policy", "noeviction")))));
    }

    private static long usedMemory(String info) {
        Matcher matcher = USED_MEMORY.matcher(info);
        if (!matcher.find()) {
            throw new IllegalStateException("INFO memory tells no used_memory: " + info);
        }
        return Long.parseLong(matcher.group(1));
    }

    private Mono<Void> killClients(RandomGenerator random, KillArgs which) {
        return order(random, redis -> redis.clientKill(which.skipme()));
    }

    private Mono<Void> order(RandomGenerator random, Function<RedisReactiveCommands<String, String>, Mono<?>> order) {
        return nodes.master(random).flatMap(master -> ask(master, order));
    }

    private Mono<Void> ask(RedisServer server, Function<RedisReactiveCommands<String, String>, Mono<?>> order) {
        return nodes.control().ask(server.port(), redis -> order.apply(redis).then());
    }

    private static Duration stall(RandomGenerator random) {
        return FunctionFault.between(random, 50, MAX_STALL_MILLIS);
    }
}
