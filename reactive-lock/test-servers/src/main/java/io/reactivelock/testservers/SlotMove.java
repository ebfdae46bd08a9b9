package io.reactivelock.testservers;

import io.lettuce.core.MigrateArgs;
import java.util.List;

/**
 * The migration of a {@link RedisCluster} slot from one node to another.
 *
 * <p>Thread-safe.
 */
public final class SlotMove {
    private static final int MANY = 1_000;
    private static final int TIMEOUT_MILLIS = 120_000;

    private final RedisAdmin admin;
    private final int slot;
    private final int from;
    private final int to;
    private final Runnable assign;

    SlotMove(RedisAdmin admin, int slot, int from, int to, Runnable assign) {
        this.admin = admin;
        this.slot = slot;
        this.from = from;
        this.to = to;
        this.assign = assign;
    }

    /** Moves the slot's current keys, up to 1,000 per call. */
    public void moveKeys() {
        moveKeys(admin.ask(from, node -> node.clusterGetKeysInSlot(slot, MANY)));
    }

    /**
     * Moves some of the slot's keys, which splits the slot between the two nodes.
     *
     * @param keys the keys to move
     */
    public void moveKeys(List<String> keys) {
        if (!keys.isEmpty()) {
            admin.ask(
                    from, node -> node.migrate(RedisAdmin.HOST, to, 0, TIMEOUT_MILLIS, MigrateArgs.Builder.keys(keys)));
        }
    }

    /** Assigns the slot to the target node. The other nodes then redirect to it with {@code MOVED}. */
    public void finish() {
        assign.run();
    }
}
