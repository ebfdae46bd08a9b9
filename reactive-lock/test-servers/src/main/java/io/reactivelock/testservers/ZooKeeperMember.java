package io.reactivelock.testservers;

import io.reactivelock.testservers.TcpFaults.Cut;
import io.reactivelock.testservers.internal.Jvm;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A ZooKeeper member in its own process, for long runs that pause members or isolate them. {@link ZooKeeperEnsemble}
 * runs its members in this JVM and is cheaper.
 *
 * <p>A member always catches up by transactions, never by a snapshot, so that each member's log is complete.
 *
 * <p>Needs {@code org.apache.zookeeper:zookeeper} and {@code org.apache.curator:curator-test} on the class path. Does
 * not need JUnit. Thread-safe.
 */
public final class ZooKeeperMember implements AutoCloseable {
    private static final String HOST = "127.0.0.1";

    private final int port;
    private final Path directory;
    private final List<TcpProxy> links;
    private final ServerProcess process;

    /** The proxy through which one member reaches another. */
    private record Link(int from, int to, TcpProxy proxy) {}

    private ZooKeeperMember(int port, List<TcpProxy> links, String servers, Map<String, String> environment, int number)
            throws IOException {
        this.port = port;
        this.links = links;
        directory = Files.createTempDirectory("reactive-lock-zookeeper-");
        Path data = Files.createDirectory(directory.resolve("data"));
        Files.writeString(data.resolve("myid"), Integer.toString(number));
        Path settings = Files.writeString(directory.resolve("zoo.cfg"), """
                tickTime=500
                initLimit=20
                syncLimit=4
                dataDir=%s
                clientPort=%d
                clientPortAddress=%s
                maxClientCnxns=0
                maxSessionTimeout=600000
                admin.enableServer=false
                forceSync=no
                snapshotSizeFactor=1000000
                4lw.commands.whitelist=*
                %s
                """.formatted(data, port, HOST, servers));
        Jvm jvm = Jvm.running("org.apache.zookeeper.server.quorum.QuorumPeerMain")
                .options("-Xmx96m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1")
                .classPath(absoluteClassPath())
                .arguments(settings.toString());
        process = new ServerProcess(port, directory, jvm.command().command(), environment);
    }

    /**
     * Starts the members of an ensemble with a tick time of 500 ms, and returns when all accept connections.
     *
     * @param members the number of members
     * @param environment returns the environment variables for a member's index, such as {@code LD_PRELOAD}
     * @return the members; each stops when it is closed or the JVM exits
     */
    public static List<ZooKeeperMember> start(int members, IntFunction<Map<String, String>> environment) {
        return Ports.tryUntilFree(first -> start(first, members, environment));
    }

    private static List<ZooKeeperMember> start(int first, int members, IntFunction<Map<String, String>> environment)
            throws IOException {
        List<Integer> peers = freePorts(members);
        List<Integer> elections = freePorts(members);
        List<Link> links = new ArrayList<>();
        for (int from = 0; from < members; from++) {
            for (int to = 0; to < members; to++) {
                if (from != to) {
                    links.add(new Link(from, to, TcpProxy.to(HOST, peers.get(to))));
                }
            }
        }
        List<ZooKeeperMember> started = new ArrayList<>();
        try {
            for (int i = 0; i < members; i++) {
                int member = i;
                String servers = IntStream.range(0, members)
                        .mapToObj(to -> "server." + (to + 1) + "=" + HOST + ":"
                                + (to == member ? peers.get(to) : link(links, member, to)) + ":" + elections.get(to))
                        .collect(Collectors.joining("\n"));
                List<TcpProxy> own = links.stream()
                        .filter(link -> link.from == member || link.to == member)
                        .map(Link::proxy)
                        .toList();
                started.add(
                        new ZooKeeperMember(i == 0 ? first : Ports.free(), own, servers, environment.apply(i), i + 1));
            }
            for (ZooKeeperMember member : started) {
                member.process.awaitPort();
            }
            return started;
        } catch (IOException e) {
            started.forEach(ZooKeeperMember::close);
            throw e;
        }
    }

    private static List<Integer> freePorts(int number) {
        return IntStream.range(0, number).mapToObj(i -> Ports.free()).toList();
    }

    private static int link(List<Link> links, int from, int to) {
        return links.stream()
                .filter(link -> link.from == from && link.to == to)
                .findAny()
                .orElseThrow()
                .proxy
                .port();
    }

    /** {@return the port for clients, on the loopback address} */
    public int port() {
        return port;
    }

    /** {@return the directory of the snapshots and the transaction log} */
    public Path data() {
        return directory.resolve("data").resolve("version-2");
    }

    /** {@return the process id} A restart changes the id. */
    public long pid() {
        return process.pid();
    }

    /** {@return whether this member is the leader} */
    public boolean isLeader() {
        return ask("srvr").contains("Mode: leader");
    }

    /**
     * Sends one of ZooKeeper's four-letter words.
     *
     * @param word such as {@code srvr} or {@code dump}
     * @return the reply, or an empty string if the member is not running
     */
    public String ask(String word) {
        return FourLetterWord.ask(HOST, port, word, FourLetterWord.BRIEF_MILLIS);
    }

    /**
     * Isolates this member from the other members. They still reach each other, and clients still reach all members.
     *
     * @param silent true to drop packets, which the members notice only after a timeout; false to reset the connections
     */
    public void isolate(boolean silent) {
        for (TcpProxy link : links) {
            if (silent) {
                link.swallowRequests();
                link.swallowReplies();
            } else {
                link.refuse();
                link.cut(Cut.RESET);
            }
        }
    }

    /** Ends {@link #isolate}. */
    public void rejoin() {
        links.forEach(link -> {
            link.heal();
            link.cut(Cut.RESET); // a connection that has lost bytes is unusable
        });
    }

    /** Kills the process like {@code kill -9}, and waits until it has exited. Idempotent. */
    public void kill() {
        process.kill();
    }

    /**
     * Restarts the member with its data, after a {@link #kill()} if it is running. Returns when it accepts connections.
     */
    public void restart() {
        process.restart();
    }

    /** Stops the member and deletes its directory. Idempotent. */
    @Override
    public void close() {
        process.close();
        links.forEach(TcpProxy::close);
    }

    /** The server runs in its own directory, where a relative entry such as that of {@code java -jar} is not found. */
    private static String absoluteClassPath() {
        return Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                .map(entry -> new File(entry).getAbsolutePath())
                .collect(Collectors.joining(File.pathSeparator));
    }
}
