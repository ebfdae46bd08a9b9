package io.reactivelock.speed.handoff;

import io.reactivelock.speed.consensus.EtcdScenario;
import io.reactivelock.speed.consensus.ZooKeeperScenario;
import io.reactivelock.speed.harness.BenchmarkException;
import io.reactivelock.speed.mysql.MySqlLock;
import io.reactivelock.testservers.EtcdServer;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.MySqlServer;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.ZooKeeperMember;
import java.util.Map;

/**
 * The server of a {@link HandOffStore}.
 *
 * @param address the address that its contenders need
 * @param note a sentence about the server for the report
 * @param stop stops the server
 */
record HandOffServer(String address, String note, Runnable stop) implements AutoCloseable {
    static HandOffServer start(HandOffStore store, String redis) {
        return switch (store) {
            case REDIS -> new HandOffServer(redis, "The server persists nothing.", () -> {});
            case POSTGRESQL -> postgres();
            case MYSQL, MARIADB -> mySql(store);
            case ETCD -> etcd();
            case ZOOKEEPER -> zooKeeper();
        };
    }

    private static HandOffServer postgres() {
        PostgresServer server = PostgresServer.start();
        return new HandOffServer(
                server.r2dbcUrl(), "The server is " + server.description() + ", with `fsync=off`.", server::close);
    }

    private static HandOffServer mySql(HandOffStore store) {
        MySqlFlavour flavour = MySqlFlavour.valueOf(store.name());
        flavour.missingExecutable().ifPresent(reason -> {
            throw new BenchmarkException("Cannot time the hand-off on " + store.title() + ": " + reason + ".");
        });
        MySqlServer server = MySqlServer.start(flavour);
        try {
            String url = server.newDatabase().r2dbcMariadbUrl();
            MySqlLock.createTables(url);
            return new HandOffServer(
                    url, "The server is " + server.description() + ". It does not wait for its disk.", server::close);
        } catch (RuntimeException e) {
            server.close();
            throw e;
        }
    }

    private static HandOffServer etcd() {
        EtcdServer server = EtcdScenario.startServer();
        return new HandOffServer(server.uri(), EtcdScenario.note(server), server::close);
    }

    private static HandOffServer zooKeeper() {
        ZooKeeperMember server = ZooKeeperMember.start(1, i -> Map.of()).get(0);
        return new HandOffServer("127.0.0.1:" + server.port(), ZooKeeperScenario.serverNote(), server::close);
    }

    @Override
    public void close() {
        stop.run();
    }
}
