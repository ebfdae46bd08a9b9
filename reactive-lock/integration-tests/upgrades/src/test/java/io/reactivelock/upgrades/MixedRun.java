package io.reactivelock.upgrades;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.releases.ChildProcess;
import io.reactivelock.upgrades.application.Counting;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.LongStream;

/** The updates that several processes made to one counter, in the order in which they were written. */
record MixedRun(int processes, List<Long> values, List<Long> tokens) {
    static MixedRun withOneLock(List<ApplicationBuild> builds, List<String> address, Path folder) throws Exception {
        return run(builds, address, folder, false);
    }

    static MixedRun withSeparateLocks(List<ApplicationBuild> builds, List<String> address, Path folder)
            throws Exception {
        return run(builds, address, folder, true);
    }

    private static MixedRun run(List<ApplicationBuild> builds, List<String> address, Path folder, boolean separate)
            throws Exception {
        Path counter = Files.createFile(folder.resolve(Counting.COUNTER));
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            CompletionService<String> processes = new ExecutorCompletionService<>(threads);
            List<Future<String>> running = new ArrayList<>();
            for (ApplicationBuild build : builds) {
                ProcessBuilder command = build.command("count", address).directory(folder.toFile());
                command.environment().put(Counting.PROCESSES, String.valueOf(builds.size()));
                command.environment().put(Counting.SEPARATE_LOCKS, String.valueOf(separate));
                running.add(processes.submit(() -> ChildProcess.run(command)));
            }
            for (int i = 0; i < running.size(); i++) {
                processes.take().get();
            }
        } finally {
            // After a failure, the interrupt kills the other processes.
            threads.shutdownNow();
        }
        List<String> updates = Files.readAllLines(counter);
        return new MixedRun(builds.size(), column(updates, 0), column(updates, 1));
    }

    private static List<Long> column(List<String> updates, int index) {
        return updates.stream()
                .map(update -> Long.valueOf(update.split(" ", -1)[index]))
                .toList();
    }

    void assertNoUpdateIsLost() {
        assertThat(values)
                .as("the values of the counter")
                .isEqualTo(LongStream.rangeClosed(1, (long) processes * Counting.ROUNDS)
                        .boxed()
                        .toList());
    }

    void assertTokensRise() {
        assertThat(tokens).as("the tokens").isSorted().doesNotHaveDuplicates();
    }
}
