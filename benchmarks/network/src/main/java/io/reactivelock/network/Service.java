package io.reactivelock.network;

import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The independent applications that each client host runs. Each has its own pool, lock client and guard. */
enum Service {
    SPRING_R2DBC_ON_POSTGRES,
    SPRING_R2DBC_ON_SENTINEL,
    SPRING_JPA_ON_POSTGRES,
    SPRING_JPA_ON_ETCD,
    SPRING_JPA_IN_TRANSACTION_ON_SENTINEL,
    REACTOR_ON_ETCD,
    VERTX_ON_SENTINEL,

    /** The control, which has the lock and no guard. It must lose updates, and may stall. */
    UNGUARDED;

    /** A control loses an update only if its holder is hit between a read and a write, so it gets several chances. */
    private static final int CONTROL_COUNTERS = 4;

    /** Returns the counters that one host increments. It shares the first with the other host. */
    List<String> counters(String host) {
        return this == UNGUARDED
                ? IntStream.range(0, CONTROL_COUNTERS)
                        .mapToObj(i -> this + "/" + i)
                        .toList()
                : List.of(toString(), this + "/" + host);
    }

    static Stream<String> guardedCounters(String host) {
        return Stream.of(values()).filter(service -> service != UNGUARDED).flatMap(own -> own.counters(host).stream());
    }
}
