package io.reactivelock.zookeeper;

import static io.reactivelock.Waiting.waitUntil;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.reactivelock.Holder;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.testservers.ZooKeeperEnsemble;
import java.time.Duration;
import java.util.List;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;

/** A separate handle that lets a test read and change the backend's nodes. */
final class ZooKeeperFixture implements AutoCloseable {
    static final Duration CHECK = Duration.ofSeconds(1);
    static final Duration LEASE = Duration.ofSeconds(30);

    final ZooKeeperEnsemble ensemble;
    final ZooKeeper admin;

    ZooKeeperFixture(ZooKeeperEnsemble ensemble) {
        this.ensemble = ensemble;
        admin = call(() -> new ZooKeeper(ensemble.connectString(), 60_000, event -> {}));
        waitUntil("a connection", () -> admin.getState().isConnected());
        try {
            admin.create(LockQueue.ROOT, new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        } catch (KeeperException.NodeExistsException e) {
            // a backend or another test has created the root
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    /** A blocking call to ZooKeeper. */
    interface Call<T> {
        T call() throws Exception;
    }

    static <T> T call(Call<T> call) {
        try {
            return call.call();
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns the names in a lock's container, or an empty list if the container is missing. */
    List<String> nodes(String lockName) {
        return nodesIn(LockQueue.container(lockName));
    }

    List<String> nodesIn(String path) {
        return call(() -> {
            try {
                return admin.getChildren(path, false);
            } catch (KeeperException.NoNodeException e) {
                return List.of();
            }
        });
    }

    /** Deletes all nodes in a lock's container. */
    void removeNodes(String lockName) {
        nodes(lockName)
                .forEach(name -> call(() -> {
                    admin.delete(LockQueue.container(lockName) + "/" + name, -1);
                    return true;
                }));
    }

    void create(String path, String data, CreateMode mode) {
        call(() -> admin.create(path, data.getBytes(UTF_8), ZooDefs.Ids.OPEN_ACL_UNSAFE, mode));
    }

    static AcquireCommand command(String name, Holder holder) {
        return new AcquireCommand(name, holder, LEASE, 0, 1);
    }

    @Override
    public void close() {
        call(() -> {
            admin.close();
            return true;
        });
    }
}
