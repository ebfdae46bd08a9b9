package io.reactivelock.speed.harness;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import org.openjdk.jmh.infra.BenchmarkParams;
import org.openjdk.jmh.infra.IterationParams;
import org.openjdk.jmh.profile.InternalProfiler;
import org.openjdk.jmh.results.IterationResult;
import org.openjdk.jmh.results.ScalarResult;

/**
 * A JMH profiler that holds back each iteration until its workload has the turn. It measures nothing. A turn ends
 * when the run waits again, so only one JMH run is active at a time: JMH is not thread-safe. The semaphores are static
 * because JMH creates the profilers.
 */
public final class TurnProfiler implements InternalProfiler {
    private static final Map<String, Semaphore> STARTS = new ConcurrentHashMap<>();
    private static final Semaphore END = new Semaphore(0);

    private final Semaphore start;

    /**
     * Creates the profiler for one JMH run.
     *
     * @param workload the name of the workload
     */
    public TurnProfiler(String workload) {
        this.start = start(workload);
    }

    /** Lets a workload run one iteration, and blocks until the iteration has ended. */
    static void takeTurn(String workload) {
        start(workload).release();
        awaitEndOfTurn();
    }

    /** Blocks until the active run waits for its next turn, or has ended. */
    static void awaitEndOfTurn() {
        END.acquireUninterruptibly();
    }

    /** Reports that the active run waits for its next turn, or has ended. */
    static void endTurn() {
        END.release();
    }

    private static Semaphore start(String workload) {
        return STARTS.computeIfAbsent(workload, first -> new Semaphore(0));
    }

    @Override
    public String getDescription() {
        return "Turns of subjects and workloads";
    }

    @Override
    public void beforeIteration(BenchmarkParams benchmark, IterationParams iteration) {
        endTurn();
        start.acquireUninterruptibly();
    }

    @Override
    public Collection<ScalarResult> afterIteration(
            BenchmarkParams benchmark, IterationParams iteration, IterationResult result) {
        return List.of();
    }
}
