package io.reactivelock.zookeeper;

import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import org.apache.zookeeper.AsyncCallback.Children2Callback;
import org.apache.zookeeper.AsyncCallback.Create2Callback;
import org.apache.zookeeper.AsyncCallback.DataCallback;
import org.apache.zookeeper.AsyncCallback.MultiCallback;
import org.apache.zookeeper.AsyncCallback.VoidCallback;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ZKClientConfig;
import org.apache.zookeeper.data.ACL;

/** A real handle that reports its requests, except for heartbeats and the watches of leases, which timers send. */
@SuppressWarnings("try") // inherits a close() that can be interrupted
final class RecordingHandle extends ZooKeeper {
    private final Consumer<String> sent;
    private final Runnable afterCreate;

    RecordingHandle(String address, int timeout, Watcher watcher, Consumer<String> sent, Runnable afterCreate)
            throws IOException {
        super(address, timeout, watcher, withoutWatchReset());
        this.sent = sent;
        this.afterCreate = afterCreate;
    }

    /** An application can choose this. The servers then do not report the changes that a disconnected client missed. */
    private static ZKClientConfig withoutWatchReset() {
        ZKClientConfig config = new ZKClientConfig();
        config.setProperty(ZKClientConfig.DISABLE_AUTO_WATCH_RESET, "true");
        return config;
    }

    @Override
    public void create(
            String path, byte[] data, List<ACL> acl, CreateMode mode, Create2Callback reply, Object context) {
        sent.accept("create");
        super.create(path, data, acl, mode, reply, context);
        afterCreate.run();
    }

    @Override
    public void getChildren(String path, boolean watch, Children2Callback reply, Object context) {
        sent.accept("children");
        super.getChildren(path, watch, reply, context);
    }

    @Override
    public void getData(String path, Watcher watcher, DataCallback reply, Object context) {
        if (watcher instanceof VacantContainers) {
            sent.accept("watch");
        }
        super.getData(path, watcher, reply, context);
    }

    @Override
    public void delete(String path, int version, VoidCallback reply, Object context) {
        sent.accept("delete");
        super.delete(path, version, reply, context);
    }

    @Override
    public void multi(Iterable<Op> operations, MultiCallback reply, Object context) {
        sent.accept("multi");
        super.multi(operations, reply, context);
    }
}
