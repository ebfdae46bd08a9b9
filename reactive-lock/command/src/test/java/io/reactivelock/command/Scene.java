package io.reactivelock.command;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.operate.LockOperations;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.testservers.RedisServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import reactor.core.publisher.Mono;

/** One lock name on a real Redis, a folder for the traces of programs, and a rival client. */
final class Scene implements AutoCloseable {
    /** The creation of a schema can outlast the default reply timeout on a busy machine. */
    static final FencingGuardOptions PATIENT = FencingGuardOptions.defaults().replyTimeout(PATIENCE);

    /** Ignores TERM, and has a child, an orphan, an orphan in its own session, and a child without variables. */
    static final String STUBBORN = """
            trap '' TERM
            sleep 300 & echo $! >>pids
            (sleep 300 & echo $! >>pids)
            (setsid sleep 300 & echo $! >>pids)
            env -i sleep 300 & echo $! >>pids
            echo $$ >>pids; echo >>started; wait
            """;

    /** Runs until the file "stop" exists. */
    static final String OBEDIENT = "echo $$ >>pids; echo >>started; until [ -e stop ]; do sleep 0.1; done";

    private static final RedisLockBackend BACKEND =
            RedisLockBackend.create(RedisServer.shared().uri());
    static final LockClient RIVAL = LockClient.create(BACKEND);
    static final LockOperations OPERATOR = LockOperations.create(BACKEND);

    final String name = "job:" + UUID.randomUUID();
    final Path folder;

    Scene(Path folder) {
        this.folder = folder;
    }

    /** Returns the words of {@code rlock} that run a script in the folder. */
    List<String> run(String script, String... options) {
        return Stream.of(
                        List.of("run"),
                        List.of(options),
                        List.of(name, "sh", "-c", "cd \"$0\"\n" + script, folder.toString()))
                .flatMap(List::stream)
                .toList();
    }

    Lease take() {
        return RIVAL.acquire(LockRequest.of(name).waitTime(PATIENCE)).block();
    }

    boolean isHeld() {
        return OPERATOR.inspect(name)
                .filter(lock -> !lock.holds().isEmpty())
                .hasElement()
                .block(PATIENCE);
    }

    void awaitWaiters(long count) {
        waitUntil(
                count + " waiters",
                () -> OPERATOR.inspect(name)
                                .map(lock -> lock.waiting())
                                .defaultIfEmpty(0L)
                                .block(PATIENCE)
                        == count);
    }

    /** Queues the rival. The result has the program's processes that were alive when the rival got the lock. */
    CompletableFuture<List<String>> survivorsAtNextGrant() {
        CompletableFuture<List<String>> survivors = RIVAL.withLock(
                        LockRequest.of(name).waitTime(PATIENCE), lease -> Mono.fromSupplier(this::survivors))
                .toFuture();
        waitUntil(
                "the rival's place",
                () -> survivors.isDone()
                        || OPERATOR.inspect(name)
                                .map(lock -> lock.waiting() > 0)
                                .defaultIfEmpty(false)
                                .block(PATIENCE));
        return survivors;
    }

    List<String> survivors() {
        List<String> pids = lines("pids");
        assertThat(pids).isNotEmpty();
        return pids.stream().filter(Scene::isAlive).toList();
    }

    /** Unlike {@link ProcessHandle#isAlive}, this counts a zombie as dead. */
    private static boolean isAlive(String pid) {
        try {
            return !Files.readString(Path.of("/proc", pid, "stat"), ISO_8859_1).matches("(?s).*\\) [ZX] .*");
        } catch (IOException gone) {
            return false;
        }
    }

    List<String> lines(String file) {
        try {
            return Files.exists(folder.resolve(file)) ? Files.readAllLines(folder.resolve(file)) : List.of();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void awaitLines(String file, int count) {
        waitUntil(count + " lines in " + file, () -> lines(file).size() >= count);
    }

    void awaitStart() {
        awaitLines("started", 1);
    }

    void stop() throws IOException {
        Files.createFile(folder.resolve("stop"));
    }

    /** Ends the processes that a failed test has left. The folder tells them from later processes with their pids. */
    @Override
    public void close() {
        for (String pid : lines("pids")) {
            if (isInFolder(pid)) {
                ProcessHandle.of(Long.parseLong(pid)).ifPresent(ProcessHandle::destroyForcibly);
            }
        }
    }

    private boolean isInFolder(String pid) {
        try {
            return Files.isSameFile(Path.of("/proc", pid, "cwd"), folder);
        } catch (IOException gone) {
            return false;
        }
    }
}
