package io.reactivelock.kubernetes;

import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.polling;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.testkit.LockBackendContract.newHolder;
import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.RedisClient;
import io.lettuce.core.api.sync.RedisCommands;
import io.reactivelock.testservers.KubernetesExtension;
import io.reactivelock.testservers.RedisServer;
import io.reactivelock.testservers.TcpProxy;
import io.reactivelock.testservers.internal.Jvm;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import reactor.core.publisher.Mono;

/** Three {@link Candidate}s elect a leader, which is stopped, killed and cut off, and whose Lease is deleted. */
@ExtendWith(KubernetesExtension.class)
@Tag("nightly")
@Timeout(value = 1, unit = TimeUnit.HOURS) // each wait has its own limit
class ThreeProcessesTest {
    private static final int ROUNDS = Boolean.getBoolean("reactivelock.long") ? 10 : 3;
    private static final int MOST_FURTHER_STOPS = 30;

    private final TestNamespace namespace = new TestNamespace();
    private final String key = "counter:" + newHolder();
    private final RedisClient client = RedisClient.create(RedisServer.shared().uri());
    private final RedisCommands<String, String> redis = client.connect().sync();
    private final List<TcpProxy> networks = Stream.generate(() -> TcpProxy.to("127.0.0.1", namespace.server.port()))
            .limit(3)
            .toList();
    private final List<Process> processes = new ArrayList<>();

    private record Write(long value, int writer, long token) {
        static Write parse(String entry) {
            String[] fields = entry.split(" ", -1);
            return new Write(Long.parseLong(fields[0]), Integer.parseInt(fields[1]), Long.parseLong(fields[2]));
        }
    }

    @AfterEach
    void close() {
        processes.forEach(ThreeProcessesTest::kill);
        networks.forEach(TcpProxy::close);
        client.shutdown();
    }

    @Test
    @DisplayName("I2, E1: with the guard, no update is lost")
    void losesNoUpdateWithTheGuard() throws IOException {
        assertThat(lostUpdates(true)).isZero();
        assertThat(redis.get(key + ":refused"))
                .as("the stale writes that the guard refused")
                .isNotNull();
        assertThat(writes().stream().map(Write::token).toList()).isSorted();
    }

    @Test
    @DisplayName("control: without the guard, updates are lost")
    void losesUpdatesWithoutTheGuard() throws IOException {
        assertThat(lostUpdates(false)).isPositive();
    }

    private long lostUpdates(boolean guarded) throws IOException {
        for (int i = 0; i < networks.size(); i++) {
            processes.add(start(i, guarded));
        }
        processes.forEach(this::awaitStart);
        waitUntil(() -> !writes().isEmpty());
        for (int round = 0; round < ROUNDS; round++) {
            stopLeaderForATerm();

            Write killed = latestTerm();
            kill(processes.get(killed.writer));
            awaitSuccessor(killed);
            processes.set(killed.writer, start(killed.writer, guarded));
            awaitStart(processes.get(killed.writer));

            Write cutOff = latestTerm();
            networks.get(cutOff.writer).swallowRequests();
            networks.get(cutOff.writer).swallowReplies();
            awaitSuccessor(cutOff);
            networks.get(cutOff.writer).heal();

            Write deleted = latestTerm();
            namespace.delete(Candidate.ELECTION);
            awaitSuccessor(deleted);
        }
        // A stop causes a stale write only between a check and its write. On a slow machine, most stops miss that time.
        int furtherStops = 0;
        while (furtherStops < MOST_FURTHER_STOPS && lost(writes()) == 0 && redis.exists(key + ":refused") == 0) {
            stopLeaderForATerm();
            furtherStops++;
        }
        processes.forEach(ThreeProcessesTest::kill);

        List<Write> writes = writes();
        long lost = lost(writes);
        System.out.printf(
                "Guard %s: %d faults, %d terms, %d writes, %d lost, %s refused%n",
                guarded,
                4 * ROUNDS + furtherStops,
                writes.stream().map(Write::token).distinct().count(),
                writes.size(),
                lost,
                Objects.requireNonNullElse(redis.get(key + ":refused"), "0"));
        return lost;
    }

    private static long lost(List<Write> writes) {
        return writes.size() - writes.get(writes.size() - 1).value;
    }

    private void stopLeaderForATerm() throws IOException {
        Write stopped = latestTerm();
        signal(stopped, "STOP");
        awaitSuccessor(stopped);
        signal(stopped, "CONT");
    }

    private Process start(int index, boolean guarded) throws IOException {
        Jvm jvm = Jvm.running(Candidate.class)
                .options("-XX:TieredStopAtLevel=1")
                .arguments(Integer.toString(index), RedisServer.shared().uri(), key, Boolean.toString(guarded))
                .arguments("https://127.0.0.1:" + networks.get(index).port(), namespace.name)
                .arguments(namespace.server.caFile().toString(), namespace.token);
        return Jvm.start(jvm.command()
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.INHERIT));
    }

    /** Keeps the start of a JVM out of the wait for a leader. */
    private void awaitStart(Process candidate) {
        String started = Candidate.startedKey(key, candidate.toHandle());
        polling().atMost(Candidate.LONGEST_START).until(() -> !candidate.isAlive() || redis.exists(started) == 1);
        assertThat(candidate.isAlive()).as("the candidate is running").isTrue();
    }

    private List<Write> writes() {
        return redis.lrange(key, 0, -1).stream().map(Write::parse).toList();
    }

    private Write latestTerm() {
        return writes().stream()
                .reduce((one, other) -> other.token > one.token ? other : one)
                .orElseThrow();
    }

    /** Waits for several writes with a higher token, so that a late write of the former leader has some to undo. */
    private void awaitSuccessor(Write former) {
        waitUntil(() ->
                writes().stream().filter(write -> write.token > former.token).count() >= 5);
    }

    private void signal(Write leader, String signal) throws IOException {
        Process kill = new ProcessBuilder(
                        "kill",
                        "-" + signal,
                        Long.toString(processes.get(leader.writer).pid()))
                .start();
        assertThat(get(Mono.fromFuture(kill.onExit())).exitValue()).isZero();
    }

    private static void kill(Process process) {
        get(Mono.fromFuture(process.destroyForcibly().onExit()));
    }
}
