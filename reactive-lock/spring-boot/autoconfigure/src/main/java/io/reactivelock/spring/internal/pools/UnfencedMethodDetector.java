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
 * The locked methods that should be fenced, and are not. The start finds some of them. The others show by never using a
 * fenced connection, so each method is watched until it first does. Thread-safe.
 */
public final class UnfencedMethodDetector {
    private static final Logger LOG = Loggers.getLogger(FencedPools.NAME);

    /** Enough runs for a method that sometimes returns before its first statement. */
    private static final int MANY_RUNS = 100;

    private final BooleanSupplier hasFencedPool;
    private final Map<String, String> unfenced = new ConcurrentSkipListMap<>();

    /** Tells for the lease of each watched run whether it has got a fenced connection. */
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

    /** Notes that a holder gets a fenced connection. */
    void noteUse(Supplier<? extends Collection<FencingToken>> tokens) {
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

    /** Starts to watch a method. The second argument is the advice for a method that writes nothing. */
    public Watch watch(String method, String ifHarmless) {
        return new Watch(method, ifHarmless);
    }

    /** The runs of one method. */
    public final class Watch {
        private final String method;
        private final String ifHarmless;
        private long misses; // guarded by this
        private volatile boolean isOver;

        private Watch(String method, String ifHarmless) {
            this.method = method;
            this.ifHarmless = ifHarmless;
        }

        /** Tells whether the method has used a fenced connection, so that its further runs cost nothing. */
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

        /** Without a fenced pool, as on H2, the application expects no fence, and the list of its pools says why. */
        private synchronized void miss() {
            if (!isOver && hasFencedPool.getAsBoolean() && ++misses == MANY_RUNS) {
                report(
                        method,
                        "it has run " + MANY_RUNS + " times without using a fenced connection. Declare its pool as a"
                                + " bean, and write on the method's own thread or in the chain that it returns. If it"
                                + " writes nothing to an SQL database, " + ifHarmless);
            }
        }
    }

    /** One run of a method. A re-entry has the token of the outer run, and shares its answer. */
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
         * Counts the run. A failed one does not count, because it may have stopped before its first statement.
         *
         * @param hasCommitted whether a guard has accepted a write, which needs no fenced pool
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
