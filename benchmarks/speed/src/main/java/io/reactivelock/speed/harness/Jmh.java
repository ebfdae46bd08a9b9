package io.reactivelock.speed.harness;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * The JMH runner. Each subject of a benchmark gets its own JVM, which warms up once and runs all workloads of the
 * subject. The JVMs take turns of one short JMH iteration, so that a change in the machine's speed affects all alike.
 */
public final class Jmh {
    /** The system property with the address for {@link #server()}. */
    public static final String SERVER = "reactivelock.benchmarks.server";

    /** JMH closes the client within the last iteration, so that iteration does not count. */
    private static final int CLOSING_TURNS = 1;

    private final Bench bench;
    private final Class<?> benchmark;
    private final String parameter;
    private final List<Workload> workloads;
    private final Map<Enum<?>, SubjectJvm> jvms = new LinkedHashMap<>();
    private boolean reversed;

    private Jmh(Bench bench, Class<?> benchmark, String parameter, List<Workload> workloads) {
        this.bench = bench;
        this.benchmark = benchmark;
        this.parameter = parameter;
        this.workloads = workloads;
    }

    /** Returns the server address inside a JVM that this runner has started. */
    static String server() {
        String address = System.getProperty(SERVER);
        if (address == null) {
            throw new BenchmarkException("No server address is set. Start this benchmark with benchmarks/speed/run.");
        }
        return address;
    }

    /**
     * Measures the workloads of a benchmark class, and writes one file with JMH's results for each.
     *
     * @param bench the environment of the run
     * @param benchmark the benchmark class
     * @param parameter the JMH parameter that selects the subject
     * @return the scores of each workload
     */
    public static Map<Workload, Scores> run(Bench bench, Class<?> benchmark, String parameter, Workload... workloads) {
        Jmh jmh = new Jmh(bench, benchmark, parameter, List.of(workloads));
        try {
            jmh.start();
            jmh.play();
            return jmh.scores();
        } catch (IOException e) {
            throw new BenchmarkException("Cannot run " + benchmark.getSimpleName() + ": " + e, e);
        } finally {
            jmh.jvms.values().forEach(SubjectJvm::close);
        }
    }

    private void start() {
        bench.progress().accept(benchmark.getSimpleName() + "-warm-up");
        Map<Enum<?>, List<JmhJob>> jobs = new LinkedHashMap<>();
        for (Workload workload : workloads) {
            for (Enum<?> subject : workload.subjects()) {
                jobs.computeIfAbsent(subject, first -> new ArrayList<>()).add(job(workload, subject));
            }
        }
        for (Map.Entry<Enum<?>, List<JmhJob>> jvm : jobs.entrySet()) {
            SubjectJvm started = new SubjectJvm(SubjectProgram.class, file(jvm.getKey() + ".log"));
            jvms.put(jvm.getKey(), started);
            started.send(JsonMapper.shared().writeValueAsString(jvm.getValue()));
        }
    }

    private static String jobName(Workload workload, Enum<?> subject) {
        return workload.method() + "-" + subject;
    }

    private JmhJob job(Workload workload, Enum<?> subject) {
        SpeedPlan plan = bench.plan();
        return new JmhJob(
                jobName(workload, subject),
                benchmark.getName() + "." + workload.method(),
                Map.of(parameter, subject.name()),
                workload.server(),
                new JmhJob.Iterations(plan.turns(), plan.warmUp().toMillis() * workload.warmUps() / plan.turns()),
                new JmhJob.Iterations(
                        plan.rounds() * plan.turns() + CLOSING_TURNS,
                        plan.turn().toMillis()),
                file(jobName(workload, subject)).toString());
    }

    private void play() {
        takeTurns(bench.plan().turns());
        for (int round = 1; round <= bench.plan().rounds(); round++) {
            bench.progress().accept(benchmark.getSimpleName() + "-" + round);
            takeTurns(bench.plan().turns());
        }
        takeTurns(CLOSING_TURNS);
    }

    private void takeTurns(int count) {
        for (int turn = 0; turn < count; turn++) {
            for (Workload workload : workloads) {
                List<Enum<?>> order = new ArrayList<>(workload.subjects());
                if (reversed) {
                    Collections.reverse(order);
                }
                for (Enum<?> subject : order) {
                    Objects.requireNonNull(jvms.get(subject)).ask(jobName(workload, subject));
                }
            }
            reversed = !reversed;
        }
    }

    private Map<Workload, Scores> scores() throws IOException {
        Map<Workload, Scores> scores = new LinkedHashMap<>();
        for (Workload workload : workloads) {
            scores.put(workload, new Scores(merge(workload), bench.plan()));
        }
        return scores;
    }

    /** Joins the result files of all subjects into one. */
    private Map<Enum<?>, JsonNode> merge(Workload workload) throws IOException {
        Map<Enum<?>, JsonNode> results = new LinkedHashMap<>();
        for (Enum<?> subject : workload.subjects()) {
            Path part = job(workload, subject).results();
            results.put(subject, JsonMapper.shared().readTree(part).required(0));
            Files.delete(part);
        }
        Files.writeString(file(workload.method() + ".json"), JsonMapper.shared().writeValueAsString(results.values()));
        return results;
    }

    private Path file(String suffix) {
        return bench.results().resolve(benchmark.getSimpleName() + "-" + suffix);
    }
}
