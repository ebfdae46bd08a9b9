package io.reactivelock.command;

import static io.reactivelock.Waiting.waitUntil;

import io.reactivelock.testservers.ZooKeeperMember;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;

@DisplayName("TLS to ZooKeeper")
@Tag("full")
class ZooKeeperTlsTest extends TlsContract {
    private ZooKeeperMember server;

    @Override
    AutoCloseable start() {
        String options = String.join(
                " -Dzookeeper.",
                "-Dzookeeper.client.portUnification=true",
                "serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory",
                "ssl.keyStore.location=" + files.file("server.pem"),
                "ssl.trustStore.location=" + files.file("ca.crt"),
                "authProvider.x509=org.apache.zookeeper.server.auth.X509AuthenticationProvider",
                "ssl.trustStore.type=PEM");
        server = ZooKeeperMember.start(1, member -> Map.of("JAVA_TOOL_OPTIONS", options))
                .get(0);
        waitUntil("the server", () -> server.ask("srvr").contains("Mode:"));
        return server;
    }

    @Override
    String url(String host) {
        return "zookeeper://" + host + ":" + server.port() + "/?";
    }

    /** ZooKeeper's client only logs the cause. */
    @Override
    boolean namesCauses() {
        return false;
    }
}
