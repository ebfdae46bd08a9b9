package io.reactivelock.zookeeper;

import io.reactivelock.zookeeper.Requests.Created;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.OpResult;
import org.apache.zookeeper.OpResult.CreateResult;
import org.apache.zookeeper.data.ACL;

/**
 * The operations of one {@code multi} that creates and deletes the nodes of locks. Each method adds operations, and
 * returns the function that finds their outcome in the reply. Not thread-safe.
 *
 * <p>A new node needs the transaction's ID as its token. The reply has that ID for a created container, but not for an
 * ephemeral node. If necessary, the transaction therefore creates a container and deletes it again, unseen by readers.
 */
final class Transaction {
    private static final byte[] NO_DATA = {};
    private static final int NONE = -1;

    private final List<ACL> acl;
    private final List<Op> operations = new ArrayList<>();

    /** The index of an operation whose result has the transaction's ID. */
    private int identifying = NONE;

    Transaction(List<ACL> acl) {
        this.acl = acl;
    }

    List<Op> operations() {
        return operations;
    }

    /** Creates a sequential node in an existing container. */
    Function<List<OpResult>, Created> createNode(String container, String prefix) {
        int index = create(prefix, CreateMode.EPHEMERAL_SEQUENTIAL);
        if (identifying != NONE) {
            return results -> created(container, results, index, 1);
        }
        // Only below a lock's container is the client certain to have both permissions.
        String scratch = container + "/transaction";
        identifying = create(scratch, CreateMode.CONTAINER);
        operations.add(Op.delete(scratch, Requests.ANY_VERSION));
        return results -> created(container, results, index, 2);
    }

    /** Creates a container and its first node. */
    Function<List<OpResult>, Created> createNodeIn(String container, String prefix) {
        identifying = create(container, CreateMode.CONTAINER);
        return createNode(container, prefix);
    }

    Function<List<OpResult>, Boolean> delete(String path) {
        operations.add(Op.delete(path, Requests.ANY_VERSION));
        return results -> true;
    }

    private int create(String path, CreateMode mode) {
        operations.add(Op.create(path, NO_DATA, acl, mode));
        return operations.size() - 1;
    }

    private Created created(String container, List<OpResult> results, int index, int numbersUsed) {
        String onServer = ((CreateResult) results.get(index)).getPath(); // includes the chroot
        long id = ((CreateResult) results.get(identifying)).getStat().getCzxid();
        return new Created(container + onServer.substring(onServer.lastIndexOf('/')), id, numbersUsed);
    }
}
