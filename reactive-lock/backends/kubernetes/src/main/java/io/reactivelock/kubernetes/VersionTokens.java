package io.reactivelock.kubernetes;

import java.util.concurrent.atomic.AtomicLong;

/**
 * The fencing tokens that follow from a resourceVersion. Each write raises that version throughout the cluster, and
 * takes no more tokens than one step of the version is worth. The floor of a version is therefore at least as high as
 * all tokens so far, also those of a deleted or restored Lease. (D1)
 */
final class VersionTokens {
    /** All releases count small versions, such as those of etcd, in this unit. */
    private static final int TOKENS_PER_SMALL_VERSION = 1 << 20;

    private static final long LARGEST_SMALL_VERSION = Long.MAX_VALUE / TOKENS_PER_SMALL_VERSION;

    /** The SQL guards take tokens up to this number, so the count starts again above it. */
    private static final long GUARDS_LIMIT = 1L << 62;

    private final AtomicLong highestFloor = new AtomicLong();
    private volatile int perGrant = 1;

    /** A large version, such as a time in nanoseconds, is worth one token. */
    static long floorOf(long version) {
        return version <= LARGEST_SMALL_VERSION
                ? version * TOKENS_PER_SMALL_VERSION
                : Math.max(1, version % GUARDS_LIMIT);
    }

    void see(long version) {
        highestFloor.accumulateAndGet(floorOf(version), Math::max);
        perGrant = version <= LARGEST_SMALL_VERSION ? TOKENS_PER_SMALL_VERSION - 1 : 1;
    }

    /** Returns the floor of the replies so far. */
    long floor() {
        return highestFloor.get();
    }

    /** Returns how many tokens a grant may take; one until a reply has shown the size of the versions. */
    int perGrant() {
        return perGrant;
    }
}
