package io.reactivelock.speed.harness;

import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Pattern;
import org.openjdk.jmh.profile.GCProfiler;
import org.openjdk.jmh.results.format.ResultFormatType;
import org.openjdk.jmh.runner.options.ChainedOptionsBuilder;
import org.openjdk.jmh.runner.options.Options;
import org.openjdk.jmh.runner.options.OptionsBuilder;
import org.openjdk.jmh.runner.options.TimeValue;

/**
 * One JMH run: one workload of one subject.
 *
 * @param workload the name by which the job is given its turns
 * @param method the qualified name of the benchmark method
 * @param parameters the JMH parameters
 * @param server the address for {@link Jmh#server()}
 * @param warmUp the iterations of the warm-up
 * @param measurement the measured iterations
 * @param files the path of JMH's results and log, without an extension
 */
record JmhJob(
        String workload,
        String method,
        Map<String, String> parameters,
        String server,
        Iterations warmUp,
        Iterations measurement,
        String files) {
    /** JMH's timeout includes the wait for the turn, in which all other jobs run. */
    private static final TimeValue HANGING = TimeValue.minutes(15);

    record Iterations(int count, long millis) {}

    Path results() {
        return Path.of(files + ".json");
    }

    /** Does not fork, because the subject already has its own JVM. A turn encloses the work of the other profilers. */
    Options options() {
        ChainedOptionsBuilder options = new OptionsBuilder()
                .include("^" + Pattern.quote(method) + "$")
                .forks(0)
                .syncIterations(false)
                .warmupIterations(warmUp.count())
                .warmupTime(TimeValue.milliseconds(warmUp.millis()))
                .measurementIterations(measurement.count())
                .measurementTime(TimeValue.milliseconds(measurement.millis()))
                .timeout(HANGING)
                .shouldFailOnError(true)
                .addProfiler(TurnProfiler.class, workload)
                .addProfiler(CpuProfiler.class)
                .addProfiler(GCProfiler.class)
                .resultFormat(ResultFormatType.JSON)
                .result(results().toString())
                .output(files + ".log");
        parameters.forEach(options::param);
        return options.build();
    }
}
