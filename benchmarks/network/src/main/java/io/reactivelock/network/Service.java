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

    /** A job with attempts, which increments each of its counters once in a period. */
    WRITING_JOB,

    /** A job whose runs all fail, so that only the limit ends its attempts. */
    FAILING_JOB,

    /** Like {@link #FAILING_JOB}, with one more attempt than the verdict allows. It must exceed the limit. */
    CONTROL_JOB,

    /** The control, which has the lock and no guard. It must lose updates, and may stall. */
    UNGUARDED;

    /** A fault must hit the control or a job between a read and a write, so they get several chances. */
    private static final int CHANCES = 4;

    /** Returns the counters that one host increments. It shares the first with the other host. */
    List<String> counters(String host) {
        if (isSteady()) {
            return List.of(toString(), this + "/" + host);
        }
        int count = this == UNGUARDED || this == WRITING_JOB ? CHANCES : 1;
        return IntStream.range(0, count).mapToObj(i -> this + "/" + i).toList();
    }

    /** Returns whether each healthy host must keep writing. A job's period belongs to one host, or to none. */
    private boolean isSteady() {
        return this != UNGUARDED && this != WRITING_JOB && this != FAILING_JOB && this != CONTROL_JOB;
    }

    static Stream<String> steadyCounters(String host) {
        return Stream.of(values()).filter(Service::isSteady).flatMap(own -> own.counters(host).stream());
    }
}
