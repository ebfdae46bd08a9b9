package io.reactivelock.jdbc;

import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.DirectoryQueueContract;
import io.reactivelock.testkit.LockCancellationContract;
import io.reactivelock.testkit.LockListingContract;
import io.reactivelock.testkit.LockQueueContract;
import io.reactivelock.testkit.PermitHandOffContract;
import io.reactivelock.testkit.PermitLocks;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Adds the contracts of permits and of a whole client. */
abstract class AllContracts extends Contracts {
    @Nested
    @Tag("nightly")
    @Execution(ExecutionMode.CONCURRENT)
    class Permits extends Alone implements PermitHandOffContract, LockListingContract, DirectoryQueueContract {
        @Override
        public LockBackend backend() {
            return PermitLocks.of(own);
        }

        @Override
        public LockBackend another() {
            return PermitLocks.of(store.backend());
        }

        @Override
        public int locksForSeveralSteps() {
            return ROWS_PER_STEP + 1;
        }
    }

    @Nested
    @Tag("nightly")
    @Execution(ExecutionMode.CONCURRENT)
    class Client implements LockCancellationContract, LockQueueContract {
        @Override
        public LockBackend backend() {
            return store.backend();
        }
    }
}
