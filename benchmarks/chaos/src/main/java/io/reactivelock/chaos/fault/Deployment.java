package io.reactivelock.chaos.fault;

import io.reactivelock.testservers.RedisServer;
import java.util.List;
import java.util.Set;
import reactor.core.publisher.Mono;

/** Redis in one topology. Safe for use by several threads. */
interface Deployment extends AutoCloseable {
    /** Returns settings with which an acknowledged write survives the death of the process, but not of the machine. */
    static String[] persistent() {
        return new String[] {"appendonly yes", "appendfsync no"};
    }

    ChaosTopology topology();

    /** Returns the URI for Lettuce, without the proxies. */
    String uri();

    /** Returns all servers that store locks: masters and replicas. */
    List<RedisServer> servers();

    /** Returns the ports of the servers that grant locks now. */
    Mono<Set<Integer>> masters();

    /** Completes once only the masters would grant a lock, and fails if that state is not reached. */
    default Mono<Void> settled() {
        return Mono.empty();
    }

    /** The faults that only this topology has. */
    List<Fault> failovers(RedisNodes nodes);

    @Override
    void close();
}
