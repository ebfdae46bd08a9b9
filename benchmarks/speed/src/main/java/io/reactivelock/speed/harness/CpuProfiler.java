package io.reactivelock.speed.harness;

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.CompilationMXBean;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.OptionalDouble;
import org.openjdk.jmh.infra.BenchmarkParams;
import org.openjdk.jmh.infra.IterationParams;
import org.openjdk.jmh.profile.InternalProfiler;
import org.openjdk.jmh.results.AggregationPolicy;
import org.openjdk.jmh.results.IterationResult;
import org.openjdk.jmh.results.ScalarResult;

/**
 * A JMH profiler for the CPU time per operation of the server and of the benchmark JVM, including its JIT compiler and
 * garbage collector. Unlike elapsed time, CPU time is affected by other load only through cache evictions.
 */
public final class CpuProfiler implements InternalProfiler {
    /** Microseconds of the client's CPU time for an operation. */
    public static final String CLIENT = "cpu.client";

    /** Microseconds of the server's CPU time for an operation. Only Redis and PostgreSQL have this metric. */
    public static final String SERVER = "cpu.server";

    /** Milliseconds of compilations that ended in an iteration. A high value shows that the warm-up was too short. */
    private static final String COMPILER = "cpu.compiler";

    private final OperatingSystemMXBean process = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
    private final CompilationMXBean compiler = ManagementFactory.getCompilationMXBean();
    private OptionalDouble serverBefore = OptionalDouble.empty();
    private long clientBefore;
    private long compilerBefore;

    @Override
    public String getDescription() {
        return "CPU time of client and server";
    }

    @Override
    public void beforeIteration(BenchmarkParams benchmark, IterationParams iteration) {
        serverBefore = server();
        clientBefore = process.getProcessCpuTime();
        compilerBefore = compiler.getTotalCompilationTime();
    }

    @Override
    public Collection<ScalarResult> afterIteration(
            BenchmarkParams benchmark, IterationParams iteration, IterationResult result) {
        double client = (double) (process.getProcessCpuTime() - clientBefore);
        double compiled = (double) (compiler.getTotalCompilationTime() - compilerBefore);
        long operations = result.getMetadata().getAllOps();
        List<ScalarResult> results = new ArrayList<>();
        results.add(new ScalarResult(CLIENT, client / 1e3 / operations, "us/op", AggregationPolicy.AVG));
        results.add(new ScalarResult(COMPILER, compiled, "ms", AggregationPolicy.AVG));
        server().ifPresent(after -> results.add(new ScalarResult(
                SERVER, (after - serverBefore.orElseThrow()) * 1e6 / operations, "us/op", AggregationPolicy.AVG)));
        return results;
    }

    private static OptionalDouble server() {
        String server = Jmh.server();
        if (server.startsWith("r2dbc:postgres")) {
            return OptionalDouble.of(PostgresStats.cpuSeconds(server));
        }
        return server.startsWith("redis:") ? OptionalDouble.of(RedisStats.cpuSeconds(server)) : OptionalDouble.empty();
    }
}
