package io.reactivelock.spring.internal.pools;

import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Collects the locked methods that should be fenced but are not. Startup checks report some of them. To find the rest,
 * each method is watched until it first uses a fenced connection. Thread-safe.
 */
public final class UnfencedMethodDetector {
    private static final Logger LOG = Loggers.getLogger(FencedPools.NAME);

    /** The number of runs before a warning. It allows for methods that often return before their first statement. */
    private static final int WARNING_THRESHOLD = 100;

    private final BooleanSupplier hasFencedPool;
    private final Map<String, String> unfenced = new ConcurrentSkipListMap<>();

    /** Whether each watched invocation has used a fenced connection, by the token of its lease. */
    private final Map<FencingToken, AtomicBoolean> running = new ConcurrentHashMap<>();

    UnfencedMethodDetector(BooleanSupplier hasFencedPool) {
        this.hasFencedPool = hasFencedPool;
    }

    /** Lists a method as unfenced, and warns once. */
    public void report(String method, String explanation) {
        if (unfenced.putIfAbsent(method, explanation) == null) {
            LOG.warn("The locked method {} is not fenced: {}", method, explanation);
        }
    }

    List<PoolReport.UnfencedMethod> lines() {
        return unfenced.entrySet().stream()
                .map(one -> new PoolReport.UnfencedMethod(one.getKey(), one.getValue()))
                .toList();
    }

    /** Records that the holder of these tokens is getting a fenced connection. */
    void recordUse(Supplier<? extends Collection<FencingToken>> tokens) {
        if (running.isEmpty()) {
            return;
        }
        for (FencingToken token : tokens.get()) {
            AtomicBoolean isUsed = running.get(token);
            if (isUsed != null) {
                isUsed.set(true);
            }
        }
    }

    /** Starts watching a method. {@code ifHarmless} is the warning's advice for a method that writes nothing. */
    public Watch watch(String method, String ifHarmless) {
        return new Watch(method, ifHarmless);
    }

    /** Tracks the invocations of one method. */
    public final class Watch {
        private final String method;
        private final String ifHarmless;
        private long misses; // guarded by this
        private volatile boolean isOver;

        private Watch(String method, String ifHarmless) {
            this.method = method;
            this.ifHarmless = ifHarmless;
        }

        /** Returns whether the method has used a fenced connection, so that it no longer needs tracking. */
        public boolean isOver() {
            return isOver;
        }

        public Run begin(Lease lease) {
            return new Run(this, lease);
        }

        private synchronized void hit() {
            isOver = true;
            unfenced.remove(method);
        }

        /**
         * Counts a run that used no fenced connection. If no pool is fenced, as on H2, that is expected, and the pool
         * report already explains it.
         */
        private synchronized void miss() {
            if (!isOver && hasFencedPool.getAsBoolean() && ++misses == WARNING_THRESHOLD) {
                report(
                        method,
                        "it has run " + WARNING_THRESHOLD
                                + " times without using a fenced connection. Declare its pool as a"
                                + " bean, and write on the method's own thread or in the chain that it returns. If it"
                                + " writes nothing to an SQL database, " + ifHarmless);
            }
        }
    }

    /** One invocation of a method. A nested call has the outer call's token, and so shares its usage flag. */
    public final class Run implements AutoCloseable {
        private final Watch watch;
        private final FencingToken token;
        private final boolean isNested;
        private final AtomicBoolean own = new AtomicBoolean();
        private final AtomicBoolean isUsed;

        private Run(Watch watch, Lease lease) {
            this.watch = watch;
            this.token = lease.token();
            this.isNested = lease.isReentry();
            this.isUsed = running.computeIfAbsent(token, first -> own);
        }

        /**
         * Counts a successful run. Failed runs do not count, because they may have ended before their first statement.
         *
         * @param hasCommitted whether a guard has accepted a write, which is possible without a fenced pool
         */
        public void succeeded(boolean hasCommitted) {
            if (hasCommitted || isUsed.get()) {
                watch.hit();
            } else if (!isNested) { // a nested call can write on a connection that its caller has borrowed
                watch.miss();
            }
        }

        @Override
        public void close() {
            running.remove(token, own);
        }
    }
}
