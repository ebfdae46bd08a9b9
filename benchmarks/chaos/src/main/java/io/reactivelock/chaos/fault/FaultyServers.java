package io.reactivelock.chaos.fault;

import io.reactivelock.testservers.RedisServer;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import reactor.core.publisher.Mono;

/**
 * The servers to harm: the lock store and an SQL server with the data, each behind a proxy. Their data survives the
 * death of their processes, but not of the machine.
 *
 * <p>Safe for use by several threads. Starting and closing block for at most a minute.
 */
public final class FaultyServers implements AutoCloseable {
    private final Deque<AutoCloseable> opened = new ArrayDeque<>();
    private Optional<ClockShim> clock;
    private String whyNoClock = "";
    private final RedisNodes nodes;
    private final List<TcpLink> redisLinks = new ArrayList<>();
    private final Optional<ConsensusServers> consensus;
    private final DataServer data;

    private FaultyServers(ChaosTopology topology) {
        try {
            clock = compileClock();
            RedisControl redisControl = opened(new RedisControl());
            Map<String, String> environment = clock.map(ClockShim::environment).orElse(Map.of());
            nodes = new RedisNodes(opened(RedisNodes.start(topology, environment, redisControl)), redisControl);
            checkClock();
            for (RedisServer server : nodes.deployment().servers()) {
                redisLinks.add(link(server.port()));
            }
            consensus = switch (topology) {
                case ETCD -> Optional.of(opened(new EtcdNodes()));
                case ZOOKEEPER -> Optional.of(opened(new ZooKeeperNodes()));
                case STANDALONE, SENTINEL, CLUSTER, POSTGRES, MARIADB, MYSQL -> Optional.empty();
            };
            data = opened(DataServer.start(topology));
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    /**
     * Starts the servers and the proxies.
     *
     * @param topology the lock store and its arrangement
     * @return the servers, which end with {@link #close} or with the JVM
     */
    public static FaultyServers start(ChaosTopology topology) {
        return new FaultyServers(topology);
    }

    private Optional<ClockShim> compileClock() {
        try {
            return Optional.of(opened(ClockShim.compile()));
        } catch (IOException e) {
            whyNoClock = "could not build the clock shim: " + e.getMessage();
            return Optional.empty();
        }
    }

    private void checkClock() {
        if (clock.isPresent() && !nodes.deployment().servers().stream().allMatch(this::hasClock)) {
            clock = Optional.empty();
            whyNoClock = "the Redis executable does not preload libraries";
        }
    }

    private boolean hasClock(RedisServer server) {
        try {
            return clock.orElseThrow().isLoadedBy(server.pid().orElseThrow());
        } catch (IOException e) {
            return false; // only Linux has this file
        }
    }

    private TcpLink link(int port) {
        TcpLink link = TcpLink.to(port);
        opened(link.proxy());
        return link;
    }

    private <T extends AutoCloseable> T opened(T resource) {
        opened.push(resource);
        return resource;
    }

    /** Returns the address at which workers reach the lock store through the proxies. */
    public RedisAddress redis() {
        Map<Integer, Integer> proxies = new HashMap<>();
        for (int i = 0; i < redisLinks.size(); i++) {
            proxies.put(
                    nodes.deployment().servers().get(i).port(),
                    redisLinks.get(i).proxy().port());
        }
        return new RedisAddress(
                nodes.deployment().topology(),
                consensus.map(ConsensusServers::uri).orElseGet(nodes.deployment()::uri),
                proxies);
    }

    /** Returns the R2DBC URL of the data for the worker with this number: through the proxy. */
    public String dataUrl(int process) {
        return data.url(process);
    }

    /**
     * Returns the R2DBC URL of the data for observers. It bypasses the proxy, and faults that choose sessions spare it.
     * The death of the server ends these sessions too.
     */
    public String controlUrl() {
        return data.controlUrl();
    }

    /** Describes the servers for the progress output. */
    public String description() {
        return Stream.concat(
                        nodes.deployment().servers().stream().map(RedisServer::description),
                        Stream.concat(
                                consensus.map(ConsensusServers::description).stream(), Stream.of(data.description())))
                .collect(Collectors.joining("; "));
    }

    /**
     * Asks which servers grant locks. A changed answer means a failover, which loses unreplicated writes. A loaded
     * machine can cause a failover without a fault.
     *
     * @return the ports of the masters
     */
    public Mono<Set<Integer>> masters() {
        return nodes.deployment().masters();
    }

    /**
     * Waits for stable roles before a calm span, in which no lock may be granted twice.
     *
     * @return a {@code Mono} that completes once only the masters would grant a lock, and fails otherwise
     */
    public Mono<Void> settled() {
        return nodes.deployment().settled();
    }

    RedisNodes nodes() {
        return nodes;
    }

    /** Returns the servers' own log of lock holders, if they have one. */
    public Optional<LockLog> log() {
        return consensus.map(ConsensusServers::log);
    }

    Optional<ConsensusServers> consensus() {
        return consensus;
    }

    List<TcpLink> redisLinks() {
        return redisLinks;
    }

    DataServer data() {
        return data;
    }

    Optional<ClockShim> clock() {
        return clock;
    }

    String whyNoClock() {
        return whyNoClock;
    }

    /** Ends the servers and the proxies, and deletes their data. Idempotent. */
    @Override
    public void close() {
        IllegalStateException failure = null;
        while (!opened.isEmpty()) {
            try {
                opened.pop().close();
            } catch (Exception e) {
                if (failure == null) {
                    failure = new IllegalStateException("could not close all servers and proxies", e);
                } else {
                    failure.addSuppressed(e);
                }
            }
        }
        if (failure != null) {
            throw failure;
        }
    }
}
