package io.reactivelock.redis;

import io.reactivelock.testkit.DirectoryQueueContract;
import io.reactivelock.testkit.LockListingContract;

/** All contracts of a directory. */
interface RedisDirectoryContract extends LockListingContract, DirectoryQueueContract {
    @Override
    default int locksForSeveralSteps() {
        return KeyScan.KEYS_PER_STEP + 100;
    }
}
