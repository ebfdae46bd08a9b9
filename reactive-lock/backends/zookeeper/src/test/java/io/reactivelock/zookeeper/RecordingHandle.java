package io.reactivelock.zookeeper;

import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import org.apache.zookeeper.AsyncCallback.Children2Callback;
import org.apache.zookeeper.AsyncCallback.Create2Callback;
import org.apache.zookeeper.AsyncCallback.MultiCallback;
import org.apache.zookeeper.AsyncCallback.VoidCallback;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;

/** A real handle that reports its requests, except for heartbeats and the watches of leases, which timers send. */
@SuppressWarnings("try") // inherits a close() that can be interrupted
final class RecordingHandle extends ZooKeeper {
    private final Consumer<String> sent;

    RecordingHandle(String address, int timeout, Watcher watcher, Consumer<String> sent) throws IOException {
        super(address, timeout, watcher);
        this.sent = sent;
    }

    @Override
    public void create(
            String path, byte[] data, List<ACL> acl, CreateMode mode, Create2Callback reply, Object context) {
        sent.accept("create");
        super.create(path, data, acl, mode, reply, context);
    }

    @Override
    public void getChildren(String path, boolean watch, Children2Callback reply, Object context) {
        sent.accept("children");
        super.getChildren(path, watch, reply, context);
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
