package io.reactivelock.testservers;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import redis.embedded.RedisInstance;
import redis.embedded.core.ExecutableProvider;

/** One Redis server or sentinel with its own directory. Runs one process at a time. Thread-safe. */
final class EmbeddedRedis implements AutoCloseable {
    private static final String CLUSTER = "cluster-enabled yes";
    /** The offset of the Cluster bus port from the client port. */
    private static final int BUS = 10_000;
    /** Runs a command with extra environment variables, without changing the process id. */
    private static final String ENV = "/usr/bin/env";

    private static final Pattern VERSION = Pattern.compile("(\\S+) server v=(\\S+)");
    private static final Pattern TOO_OLD = Pattern.compile("([1-5]|6\\.0)\\..*");
    private static final String OWN_SERVER =
            "Redis 6.2 or newer and set " + RedisServer.EXECUTABLE_VARIABLE + " to its executable";

    private static final String PID_FILE = "redis.pid";
    /** The data files of Redis. The second is a directory, used by Redis 7 and newer. */
    private static final List<String> DATA = List.of("appendonly.aof", "appendonlydir", "dump.rdb");

    private final RedisInstance server;
    private final int port;
    private final String nameAndVersion;
    private final Path directory;
    private final Reaper reaper;
    private volatile ProcessHandle process;

    private EmbeddedRedis(RedisInstance server, int port, String nameAndVersion, Path directory, Reaper reaper)
            throws IOException {
        this.server = server;
        this.port = port;
        this.nameAndVersion = nameAndVersion;
        this.directory = directory;
        this.reaper = reaper;
        this.process = process(directory);
    }

    static EmbeddedRedis start(List<String> configLines) {
        return start(Map.of(), configLines);
    }

    static EmbeddedRedis start(Map<String, String> environment, List<String> configLines) {
        List<String> config = new ArrayList<>(List.of("save \"\"", "appendonly no"));
        config.addAll(configLines);
        return Ports.tryUntilFree(
                configLines.contains(CLUSTER) ? BUS : 0,
                port -> start(
                        port,
                        config,
                        (executable, file) -> new redis.embedded.RedisServer(
                                port, commandLine(environment, List.of(executable, file)), true)));
    }

    /** Prefixes the command with {@code env}, because the embedding library cannot set environment variables. */
    private static List<String> commandLine(Map<String, String> environment, List<String> command) {
        if (environment.isEmpty()) {
            return command;
        }
        List<String> line = new ArrayList<>(List.of(ENV));
        environment.forEach((name, value) -> line.add(name + "=" + value));
        line.addAll(command);
        return line;
    }

    static EmbeddedRedis sentinel(List<String> configLines) {
        return Ports.tryUntilFree(port -> start(
                port,
                configLines,
                (executable, file) ->
                        new redis.embedded.RedisSentinel(port, List.of(executable, file, "--sentinel"), true)));
    }

    private static EmbeddedRedis start(
            int port, List<String> configLines, BiFunction<String, String, RedisInstance> instance) throws IOException {
        Path directory = Files.createTempDirectory("reactive-lock-redis-");
        Path pidFile = directory.resolve(PID_FILE);
        List<String> config = new ArrayList<>(
                List.of("bind 127.0.0.1", "port " + port, "dir " + quoted(directory), "pidfile " + quoted(pidFile)));
        Path executable = executable(directory);
        String nameAndVersion = nameAndVersion(executable);
        // tests stall a server with DEBUG SLEEP; Redis 6 allows the command and rejects this setting
        if (nameAndVersion.matches("\\S+ ([7-9]|\\d\\d)\\..*")) {
            config.add("enable-debug-command local");
        }
        config.addAll(configLines);
        Path configFile = Files.write(directory.resolve("redis.conf"), config);

        RedisInstance server = instance.apply(executable.toString(), configFile.toString());
        Reaper reaper = Reaper.of(pidFile, "KILL", directory);
        try {
            server.start();
            return new EmbeddedRedis(server, port, nameAndVersion, directory, reaper);
        } catch (IOException | RuntimeException e) {
            reaper.close();
            throw e;
        }
    }

    private static String quoted(Path path) {
        return '"' + path.toString().replace("\\", "\\\\").replace("\"", "\\\"") + '"';
    }

    private static ProcessHandle process(Path directory) throws IOException {
        long pid = Long.parseLong(Files.readString(directory.resolve(PID_FILE)).strip());
        return ProcessHandle.of(pid).orElseThrow(() -> new IOException("the Redis process has exited"));
    }

    private static Path executable(Path directory) throws IOException {
        Optional<String> named = ServerAddress.named(RedisServer.EXECUTABLE_PROPERTY, RedisServer.EXECUTABLE_VARIABLE);
        return named.isPresent()
                ? Path.of(named.get()).toAbsolutePath()
                : ExecutableProvider.newJarResourceProvider(directory.toFile())
                        .get()
                        .toPath();
    }

    /**
     * Asks the executable, because the server may require a password. It prints {@code Redis server v=6.2.11 sha=...}.
     */
    static String nameAndVersion(Path executable) throws IOException {
        String output;
        try {
            output = UnpackedExecutable.awaitRunnable(executable);
        } catch (IOException e) {
            output = String.valueOf(e.getMessage());
        }
        Matcher version = VERSION.matcher(output);
        if (!version.find()) {
            throw new IOException(
                    "Redis cannot run (" + output.strip() + "). Install OpenSSL 3, which the bundled Redis"
                            + " needs (apt install libssl3, or brew install openssl@3), or install " + OWN_SERVER);
        }
        if (TOO_OLD.matcher(version.group(2)).matches()) {
            System.err.println("Redis " + version.group(2) + " is too old for locks. Install " + OWN_SERVER + ".");
        }
        return version.group(1) + " " + version.group(2);
    }

    String nameAndVersion() {
        return nameAndVersion;
    }

    int port() {
        return port;
    }

    long pid() {
        return process.pid();
    }

    boolean isAlive() {
        return process.isAlive();
    }

    /** Kills the process like {@code kill -9}, and waits until it has exited. Idempotent. */
    synchronized void kill() {
        try {
            server.stop();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        process.onExit().orTimeout(2, TimeUnit.MINUTES).join();
    }

    /** Kills the process if it is running, and starts it again with the same port and its persisted data. */
    synchronized void restart() {
        kill();
        try {
            server.start();
            process = process(directory);
        } catch (IOException e) {
            throw new UncheckedIOException("could not restart Redis on port " + port, e);
        }
    }

    /** Restarts the server without its persisted data. A Cluster node keeps its identity. */
    synchronized void restartEmpty() {
        kill();
        try {
            for (String data : DATA) {
                delete(directory.resolve(data));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        restart();
    }

    private static void delete(Path data) throws IOException {
        if (Files.exists(data)) {
            try (Stream<Path> files = Files.walk(data)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
    }

    @Override
    public void close() {
        try {
            kill();
        } finally {
            reaper.close();
        }
    }
}
