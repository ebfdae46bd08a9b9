package io.reactivelock.zookeeper;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.reactivelock.shared.internal.Futures;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.zookeeper.AsyncCallback.Children2Callback;
import org.apache.zookeeper.AsyncCallback.Create2Callback;
import org.apache.zookeeper.AsyncCallback.DataCallback;
import org.apache.zookeeper.AsyncCallback.MultiCallback;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.KeeperException.NodeExistsException;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.OpResult;
import org.apache.zookeeper.OpResult.CreateResult;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Stat;
import reactor.core.publisher.Mono;

/**
 * The asynchronous requests on one ZooKeeper handle. Each subscription sends a request, which a cancel does not stop.
 * ZooKeeper runs the requests of a session in order, even across reconnects. Replies arrive in that order on the
 * handle's event thread. Requests fail with a {@link KeeperException}.
 */
final class Requests {
    static final int ANY_VERSION = -1;
    private static final byte[] NO_DATA = {};
    private static final String MARK = "+";

    private final ZooKeeper handle;
    private final List<ACL> acl;

    Requests(ZooKeeper handle, List<ACL> acl) {
        this.handle = handle;
        this.acl = acl;
    }

    /** A created node, and the ID of its transaction. */
    record Created(String path, long transaction) {
        LockNode node() {
            return LockNode.of(path.substring(path.lastIndexOf('/') + 1));
        }
    }

    /** The children of a container. */
    record Children(List<String> names, Stat stat) {}

    /** The data of a node. */
    record Data(String text, Stat stat) {
        /** Returns whether the holder's token was raised. */
        boolean isMarked() {
            return text.equals(MARK);
        }

        /** Returns the ID of the transaction that first created the node, before any move to another session. */
        long transaction() {
            return text.isEmpty() || isMarked() ? stat.getCzxid() : Long.parseLong(text);
        }
    }

    Mono<Created> create(String path, String text, CreateMode mode) {
        return send(reply -> {
            Create2Callback callback = (code, asked, context, name, stat) ->
                    complete(reply, code, path, () -> new Created(name, stat.getCzxid()));
            handle.create(path, text.getBytes(UTF_8), acl, mode, callback, null);
        });
    }

    Mono<Void> createIfMissing(String path, CreateMode mode) {
        return create(path, "", mode).onErrorComplete(NodeExistsException.class).then();
    }

    /** Creates a container and its first node atomically, and emits that node. */
    Mono<Created> createContainerWithNode(String container, String prefix) {
        List<Op> operations = List.of(
                Op.create(container, NO_DATA, acl, CreateMode.CONTAINER),
                Op.create(prefix, NO_DATA, acl, CreateMode.EPHEMERAL_SEQUENTIAL));
        return multi(operations).map(results -> firstNode(container, results));
    }

    /** Only the container's result has the transaction's ID. */
    private static Created firstNode(String container, List<OpResult> results) {
        long transaction = ((CreateResult) results.get(0)).getStat().getCzxid();
        String onServer = ((CreateResult) results.get(1)).getPath(); // includes the chroot
        return new Created(container + onServer.substring(onServer.lastIndexOf('/')), transaction);
    }

    /** Replaces the data of a node if it has the given version. */
    Mono<Stat> write(String path, String text, int version) {
        byte[] data = text.getBytes(UTF_8);
        return send(reply -> handle.setData(
                path, data, version, (code, asked, context, stat) -> complete(reply, code, path, () -> stat), null));
    }

    Mono<Children> children(String path) {
        return send(reply -> {
            Children2Callback callback =
                    (code, asked, context, names, stat) -> complete(reply, code, path, () -> new Children(names, stat));
            handle.getChildren(path, false, callback, null);
        });
    }

    /**
     * Reads a node.
     *
     * @param watched whether to report the node's next change to the handle's watcher, if the node exists
     */
    Mono<Data> read(String path, boolean watched) {
        return send(reply -> {
            DataCallback callback = (code, asked, context, bytes, stat) ->
                    complete(reply, code, path, () -> new Data(bytes == null ? "" : new String(bytes, UTF_8), stat));
            handle.getData(path, watched, callback, null);
        });
    }

    Mono<Boolean> delete(String path, int version) {
        return send(reply ->
                handle.delete(path, version, (code, asked, context) -> complete(reply, code, path, () -> true), null));
    }

    /** Makes the server sync with the leader before it runs the next request. */
    Mono<Boolean> catchUp() {
        return send(reply -> handle.sync("/", (code, asked, context) -> complete(reply, code, "/", () -> true), null));
    }

    /** Has a quorum confirm that the nodes exist. The error names the first missing node. */
    Mono<Boolean> check(List<String> paths) {
        return commit(paths.stream().map(path -> Op.check(path, ANY_VERSION)).toList());
    }

    /**
     * Stores data in a persistent node and marks the node {@code there}, which must exist. The mark fires its watches.
     *
     * @param version the version of the data to replace, or -1 to create the node
     */
    Mono<Boolean> storeAndMark(String there, String path, String data, int version) {
        return commit(List.of(
                Op.setData(there, MARK.getBytes(US_ASCII), ANY_VERSION),
                version < 0
                        ? Op.create(path, data.getBytes(US_ASCII), acl, CreateMode.PERSISTENT)
                        : Op.setData(path, data.getBytes(US_ASCII), version)));
    }

    /**
     * Moves a node to this session atomically. The node keeps its name, and so its place. A watch on it fires with a
     * data change, never with a deletion.
     *
     * @param transaction the ID of the transaction that first created the node
     */
    Mono<Boolean> take(String path, long transaction) {
        List<Op> operations = new ArrayList<>(taking(path, transaction, ANY_VERSION));
        operations.add(Op.setData(path, text(transaction), 0)); // makes any later takeNew fail
        return commit(operations);
    }

    /**
     * Moves a node like {@link #take}, but fails with a {@code BadVersionException} if it has changed since its
     * creation.
     */
    Mono<Boolean> takeNew(String path, long transaction) {
        return commit(taking(path, transaction, 0));
    }

    /**
     * Replaces a node atomically by a node of this session. A watch on it fires with a data change, so its follower
     * reads the queue. After a plain deletion, an earlier release would take the lock without a read.
     *
     * @param text the data of the new node
     * @param unchanged the path of a node that must still have the given version, or -1 to be still missing
     */
    Mono<Boolean> replace(String path, String newPath, String text, String unchanged, int version) {
        List<Op> operations = new ArrayList<>(List.of(
                Op.setData(path, NO_DATA, ANY_VERSION),
                Op.delete(path, ANY_VERSION),
                Op.create(newPath, text.getBytes(US_ASCII), acl, CreateMode.EPHEMERAL)));
        if (version < 0) {
            operations.add(Op.create(unchanged, NO_DATA, acl, CreateMode.PERSISTENT));
            operations.add(Op.delete(unchanged, ANY_VERSION));
        } else {
            operations.add(Op.check(unchanged, version));
        }
        return commit(operations);
    }

    private List<Op> taking(String path, long transaction, int version) {
        byte[] text = text(transaction);
        return List.of(
                Op.setData(path, text, version),
                Op.delete(path, ANY_VERSION),
                Op.create(path, text, acl, CreateMode.EPHEMERAL));
    }

    private static byte[] text(long transaction) {
        return Long.toString(transaction).getBytes(US_ASCII);
    }

    private Mono<Boolean> commit(List<Op> operations) {
        return multi(operations).map(results -> true);
    }

    /** Runs the operations atomically. */
    private Mono<List<OpResult>> multi(List<Op> operations) {
        return send(reply -> {
            MultiCallback callback =
                    (code, path, context, results) -> complete(reply, code, failed(operations, results), () -> results);
            handle.multi(operations, callback, null);
        });
    }

    /**
     * Returns the path of the failed operation. ZooKeeper reports the operations before it as OK, and the operations
     * after it as inconsistent.
     */
    private static String failed(List<Op> operations, List<OpResult> results) {
        for (int i = 0; results != null && i < results.size(); i++) {
            if (results.get(i) instanceof OpResult.ErrorResult failure && failure.getErr() != Code.OK.intValue()) {
                return operations.get(i).getPath();
            }
        }
        return operations.get(0).getPath();
    }

    private static <T> Mono<T> send(Consumer<CompletableFuture<T>> request) {
        Supplier<CompletableFuture<T>> sending = () -> {
            CompletableFuture<T> reply = new CompletableFuture<>();
            request.accept(reply);
            return reply;
        };
        return Futures.observe(sending);
    }

    private static <T> void complete(CompletableFuture<T> reply, int code, String path, Supplier<T> value) {
        if (code == Code.OK.intValue()) {
            reply.complete(value.get());
        } else {
            reply.completeExceptionally(KeeperException.create(Code.get(code), path));
        }
    }
}
