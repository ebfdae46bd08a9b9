package io.reactivelock.zookeeper;

import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.apache.zookeeper.server.DataNode;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;

/** A server that lets a test inspect and change nodes directly. It never deletes empty containers. */
final class StandaloneServer {
    static final String HOST = "127.0.0.1";

    final ZooKeeperServer server;
    private final ServerCnxnFactory connections;

    StandaloneServer(File directory) throws IOException, InterruptedException {
        server = new ZooKeeperServer(directory, directory, 60_000);
        connections = ServerCnxnFactory.createFactory(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        connections.startup(server);
    }

    int port() {
        return connections.getLocalPort();
    }

    String address() {
        return HOST + ":" + port();
    }

    DataNode node(String path) {
        return server.getZKDatabase().getNode(path);
    }

    void stop() throws IOException {
        connections.shutdown();
        server.getTxnLogFactory().close();
    }
}
