package io.reactivelock.network;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.reactivelock.testservers.internal.Jvm;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;

/** The run's side of the {@link Applications} on one host. */
final class Client {

    static final String READY = "ready";
    static final String WORK = "work";
    static final String REST = "rest";
    static final String STATE = "state";
    static final String BEGIN = "begin";
    static final String END = "end";
    static final String RUN = "run";

    private final Host host;
    private final Process process;
    private final Map<String, Call> calls = new ConcurrentHashMap<>();
    private final Collection<Periods.Run> runs = new ConcurrentLinkedQueue<>();

    private volatile boolean isReady;
    private volatile CompletableFuture<State> state = new CompletableFuture<>();

    /**
     * The resources that the process has now.
     *
     * @param borrowed the connections that have not returned to their pools
     * @param inDriver the threads that are inside the JDBC driver
     */
    record State(int threads, int borrowed, int inDriver, String names) {}

    private Client(Host host, Process process) {
        this.host = host;
        this.process = process;
    }

    /** Returns when the applications have started, so that two hosts do not compete for the processors meanwhile. */
    static Client start(Host host, Addresses addresses, String classPath, Path home) {
        Jvm jvm = Jvm.running(Applications.class)
                .options("-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData")
                .options("-Djdk.net.hosts.file=" + hostsFile(home))
                .options("-Dorg.slf4j.simpleLogger.showDateTime=true")
                .options("-Dorg.slf4j.simpleLogger.dateTimeFormat=HH:mm:ss.S")
                .classPath(classPath)
                .arguments(host.toString())
                .arguments(addresses.words().toArray(String[]::new));
        Client client =
                new Client(host, host.talkTo("applications", jvm.command().command()));
        Thread reader =
                new Thread(() -> client.process.inputReader(UTF_8).lines().forEach(client::note), "client " + host);
        reader.setDaemon(true);
        reader.start();
        Commands.await("the applications on " + host, () -> client.isReady || !client.process.isAlive());
        if (!client.isReady) {
            throw new IllegalStateException("The applications did not start; see " + host.log("applications"));
        }
        return client;
    }

    /** No name server is reachable, so the JVM finds the machine's own name in this file. */
    private static Path hostsFile(Path home) {
        try {
            String name = Files.readString(Path.of("/proc/sys/kernel/hostname")).strip();
            return Files.writeString(
                    home.resolve("hosts"),
                    InetAddress.getLoopbackAddress().getHostAddress() + " localhost " + name + "\n");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void note(String line) {
        String[] words = line.split(" ", 5);
        switch (words[0]) {
            case READY -> isReady = true;
            case BEGIN -> calls.put(words[1], new Call(words[1], words[2], Outcome.RUNNING, 0));
            case END ->
                calls.computeIfPresent(
                        words[1],
                        (id, call) -> new Call(id, call.counter(), Outcome.valueOf(words[2]), System.nanoTime()));
            case RUN -> runs.add(new Periods.Run(words[1], Long.parseLong(words[2])));
            case STATE ->
                state.complete(new State(
                        Integer.parseInt(words[1]), Integer.parseInt(words[2]), Integer.parseInt(words[3]), words[4]));
            default -> System.err.println(host + ": " + line);
        }
    }

    Host host() {
        return host;
    }

    Collection<Call> calls() {
        return calls.values();
    }

    Collection<Periods.Run> runs() {
        return runs;
    }

    void order(String order) {
        try {
            process.getOutputStream().write((order + "\n").getBytes(UTF_8));
            process.getOutputStream().flush();
        } catch (IOException e) {
            throw new UncheckedIOException("The applications on " + host + " have ended.", e);
        }
    }

    State state() {
        CompletableFuture<State> answer = new CompletableFuture<>();
        state = answer;
        order(STATE);
        return answer.orTimeout(Commands.PATIENCE.toSeconds(), TimeUnit.SECONDS).join();
    }

    void signal(String name) {
        Commands.run(List.of("kill", "-" + name, Long.toString(process.pid())));
    }
}
