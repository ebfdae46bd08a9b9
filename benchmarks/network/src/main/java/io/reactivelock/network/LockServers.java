package io.reactivelock.network;

import static io.reactivelock.network.Host.words;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Three hosts, each with a Redis, a sentinel and a member of etcd. */
final class LockServers {

    private static final int REDIS = 21401;
    private static final int SENTINEL = 21402;
    private static final int ETCD = 21403;
    private static final int PEER = 21404;

    private static final Pattern ELECTED = Pattern.compile("became leader at term (\\d+)");
    private static final Pattern MONITORED = Pattern.compile("sentinel monitor main (\\S+)");

    private final Path home;
    private final List<Host> hosts;

    LockServers(Network network, Path home, String redis, String etcd) throws IOException {
        this.home = home;
        this.hosts = Stream.of("s1", "s2", "s3").map(network::add).toList();
        for (Host host : hosts) {
            startRedis(host, redis);
            startEtcd(host, etcd);
        }
        Commands.await(
                "the sentinels",
                () -> hosts.stream()
                        .allMatch(host -> read(sentinelFile(host))
                                        .lines()
                                        .filter(line -> line.startsWith("sentinel known-"))
                                        .count()
                                == 4));
        Commands.await("a leader of etcd", () -> leader().isPresent());
    }

    private void startRedis(Host host, String program) throws IOException {
        Path folder = Files.createDirectory(home.resolve("redis-" + host));
        String common = "bind " + host.address() + "\nprotected-mode no\ndir " + folder + "\n";
        String first = hosts.get(0).address() + " " + REDIS;
        Path settings = Files.writeString(
                folder.resolve("redis.conf"),
                common + "port " + REDIS + "\nsave \"\"\nrepl-diskless-sync-delay 0\n"
                        + (host == hosts.get(0) ? "" : "replicaof " + first + "\n"));
        host.serve("redis", List.of(program, settings.toString()));
        Files.writeString(
                sentinelFile(host),
                common + "port " + SENTINEL + "\nsentinel monitor main " + first + " 2\n"
                        + "sentinel down-after-milliseconds main 5000\nsentinel failover-timeout main 10000\n");
        host.serve("sentinel", List.of(program, sentinelFile(host).toString(), "--sentinel"));
    }

    private Path sentinelFile(Host host) {
        return home.resolve("redis-" + host).resolve("sentinel.conf");
    }

    private void startEtcd(Host host, String program) {
        String members = hosts.stream().map(one -> one + "=" + url(one, PEER)).collect(Collectors.joining(","));
        List<String> command = new ArrayList<>(
                List.of(program, "--data-dir", home.resolve("etcd-" + host).toString()));
        command.addAll(words("--name " + host + " --unsafe-no-fsync --heartbeat-interval 250 --election-timeout 2500"
                + " --listen-client-urls " + url(host, ETCD) + " --advertise-client-urls " + url(host, ETCD)
                + " --listen-peer-urls " + url(host, PEER) + " --initial-advertise-peer-urls " + url(host, PEER)
                + " --initial-cluster " + members));
        host.serve("etcd", command);
    }

    private static String url(Host host, int port) {
        return "http://" + host.address() + ":" + port;
    }

    List<Host> hosts() {
        return hosts;
    }

    List<Host> others(Host host) {
        return hosts.stream().filter(other -> other != host).toList();
    }

    String sentinelUri() {
        return hosts.stream()
                .map(host -> host.address() + ":" + SENTINEL)
                .collect(Collectors.joining(",", "redis-sentinel://", "#main"));
    }

    String etcdEndpoints() {
        return hosts.stream().map(host -> url(host, ETCD)).collect(Collectors.joining(","));
    }

    /** Returns the member of etcd that has won the latest election. */
    Optional<Host> leader() {
        return hosts.stream()
                .flatMap(host -> ELECTED.matcher(read(host.log("etcd")))
                        .results()
                        .map(election -> Map.entry(Long.parseLong(election.group(1)), host)))
                .max(Comparator.comparingLong(Map.Entry::getKey))
                .map(Map.Entry::getValue);
    }

    /** Returns the host that at least two sentinels name as the master. */
    Optional<Host> master() {
        List<String> named = hosts.stream()
                .flatMap(host -> MONITORED.matcher(read(sentinelFile(host))).results())
                .map(monitor -> monitor.group(1))
                .toList();
        return hosts.stream()
                .filter(host -> named.stream().filter(host.address()::equals).count() >= 2)
                .findAny();
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
