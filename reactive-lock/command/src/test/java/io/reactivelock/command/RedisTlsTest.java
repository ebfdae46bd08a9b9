package io.reactivelock.command;

import static io.reactivelock.Waiting.waitUntil;

import io.lettuce.core.RedisClient;
import io.lettuce.core.api.sync.RedisCommands;
import io.lettuce.core.cluster.SlotHash;
import io.reactivelock.testservers.Orphans;
import io.reactivelock.testservers.Ports;
import io.reactivelock.testservers.RedisServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@DisplayName("TLS to Redis")
@Tag("full")
class RedisTlsTest extends TlsContract {
    private final int port = Ports.free();

    @Override
    AutoCloseable start() {
        Assumptions.assumeTrue(
                System.getenv(RedisServer.EXECUTABLE_VARIABLE) != null,
                "the embedded Redis has no TLS; set " + RedisServer.EXECUTABLE_VARIABLE);
        return RedisServer.start(config(port, "user shop on >Zx+9^{kQ= ~* &* +@all"));
    }

    private String[] config(int tlsPort, String... more) {
        return Stream.concat(
                        Stream.of(
                                "tls-port " + tlsPort,
                                "tls-cert-file " + files.file("server.crt"),
                                "tls-key-file " + files.file("server.key"),
                                "tls-ca-cert-file " + files.file("ca.crt")),
                        Stream.of(more))
                .toArray(String[]::new);
    }

    @Override
    String url(String host) {
        return "valkey://shop:Zx+9^{kQ=@" + host + ":" + port + "/1/?";
    }

    /** Sentinels and Cluster nodes announce IP addresses, which the certificate lacks. */
    private void checksEachServer(String start, String end) {
        runsFenced(start + "?sslmode=require" + client() + end);
        runsFenced(start + "?sslmode=verify-ca" + trusting("ca") + client() + end);
        refuses(start + "?sslmode=verify-ca" + trusting("foreign") + client() + end, "");
        refuses(start.replace(RIGHT_HOST, WRONG_HOST) + "?" + trusting("ca") + client() + end, "");
    }

    @Test
    @DisplayName("reaches a master through a sentinel")
    void reachesAMasterThroughASentinel() throws IOException {
        int own = Ports.free();
        Path config = Files.write(
                files.file("sentinel.conf"),
                List.of(config(
                        own,
                        "port 0",
                        "bind 127.0.0.1",
                        "tls-replication yes",
                        "sentinel monitor shop 127.0.0.1 " + port + " 1")));
        Path log = files.file("sentinel.log");
        Process sentinel = new ProcessBuilder(
                        System.getenv(RedisServer.EXECUTABLE_VARIABLE), config.toString(), "--sentinel")
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try (Scene scene = new Scene(files.folder())) {
            Orphans.prevent(sentinel.toHandle());
            waitUntil(
                    "the sentinel", () -> scene.lines("sentinel.log").toString().contains("+monitor"));
            checksEachServer("rediss-sentinel://localhost:" + own, "#shop");
        } finally {
            sentinel.destroyForcibly();
        }
    }

    @Test
    @DisplayName("reaches a Cluster")
    void reachesACluster() {
        int own = Ports.free();
        String[] config = config(
                own,
                "cluster-enabled yes",
                "tls-cluster yes",
                "cluster-port " + Ports.free(),
                "cluster-announce-ip 127.0.0.1");
        try (RedisServer node = RedisServer.start(config);
                RedisClient admin = RedisClient.create(node.uri())) {
            RedisCommands<String, String> commands = admin.connect().sync();
            commands.clusterAddSlots(IntStream.range(0, SlotHash.SLOT_COUNT).toArray());
            waitUntil("the Cluster", () -> commands.clusterInfo().contains("cluster_state:ok"));
            checksEachServer("rediss-cluster://localhost:" + own, "");
        }
    }

    @Test
    @DisplayName("rediss:// verifies the host, for the store and the guard")
    void redissVerifiesTheHost() {
        runsFenced(url(RIGHT_HOST).replace("valkey:", "REDISS:") + trusting("ca") + client());
        refuses(url(WRONG_HOST).replace("valkey:", "rediss:") + trusting("ca") + client(), "subject alternative");
        refuses(url(RIGHT_HOST) + "sslmode=disable", "");
    }
}
