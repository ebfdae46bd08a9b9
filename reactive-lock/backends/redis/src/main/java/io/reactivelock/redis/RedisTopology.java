package io.reactivelock.redis;

/** How Redis is deployed, as far as the protocol depends on it. */
enum RedisTopology {
    /** Standalone, or behind Sentinel: one connection reaches every lock. */
    ONE_MASTER(100, 2),

    /** Several shards behind one address, known from a CROSSSLOT reply. A call is bound to one slot. */
    SHARDED(1, Integer.MAX_VALUE),

    /**
     * A call is bound to one slot, and Lettuce pipelines the calls to each node, so each command is sent alone and at
     * once. No node knows all locks, so {@link ClusterWaiters} replaces the single heartbeat.
     */
    CLUSTER(1, Integer.MAX_VALUE);

    /** The most commands in one batch, so that it occupies Redis for less than a millisecond. */
    final int maxBatchSize;

    /** With this many batches in flight, further commands may wait. A full batch is sent in any case. */
    final int maxBatchesInFlight;

    RedisTopology(int maxBatchSize, int maxBatchesInFlight) {
        this.maxBatchSize = maxBatchSize;
        this.maxBatchesInFlight = maxBatchesInFlight;
    }

    ScriptKeys.Scope scope() {
        return this == ONE_MASTER ? ScriptKeys.Scope.SERVER : ScriptKeys.Scope.SLOT;
    }

    /** Returns whether all calls share one connection, and so keep their order. */
    boolean isOrdered() {
        return this != CLUSTER;
    }
}
