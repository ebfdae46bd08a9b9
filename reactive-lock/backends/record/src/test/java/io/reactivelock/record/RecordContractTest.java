package io.reactivelock.record;

import io.reactivelock.spi.Consistency;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.ContractTime;
import io.reactivelock.testkit.LockBackendContract;
import io.reactivelock.testkit.LockCancellationContract;
import io.reactivelock.testkit.LockListingContract;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import reactor.test.scheduler.VirtualTimeScheduler;

class RecordContractTest {
    @Nested
    class OfTheStore implements RecordStoreContract {
        private final RecordStore store = new InMemoryRecordStore();

        @Override
        public RecordStore store() {
            return store;
        }
    }

    @Nested
    class OnVirtualTime implements LockListingContract {
        private final VirtualTimeScheduler scheduler = VirtualTimeScheduler.create();
        private final RecordStore store = new InMemoryRecordStore();
        private final LockBackend backend = another();

        @Override
        public LockBackend backend() {
            return backend;
        }

        @Override
        public LockBackend another() {
            LockBackend another = new RecordLockBackend(store, Consistency.LINEARIZABLE);
            another.start(scheduler);
            return another;
        }

        @Override
        public ContractTime time() {
            return ContractTime.virtual(scheduler);
        }
    }

    @Nested
    @Tag("real-time")
    @Execution(ExecutionMode.CONCURRENT)
    class OnRealTime implements LockBackendContract {
        private static final RecordStore STORE = new InMemoryRecordStore();
        private static final LockBackend BACKEND = new RecordLockBackend(STORE, Consistency.LINEARIZABLE);

        @Override
        public LockBackend backend() {
            return BACKEND;
        }

        @Override
        public LockBackend another() {
            return new RecordLockBackend(STORE, Consistency.LINEARIZABLE);
        }
    }

    /** Runs the client's contract. Each client has its own backend, as each process does. */
    @Nested
    class WithAClient implements LockCancellationContract {
        private final VirtualTimeScheduler scheduler = VirtualTimeScheduler.create();
        private final RecordStore store = new InMemoryRecordStore();

        @Override
        public LockBackend backend() {
            LockBackend backend = new RecordLockBackend(store, Consistency.LINEARIZABLE);
            backend.start(scheduler);
            return backend;
        }

        @Override
        public ContractTime time() {
            return ContractTime.virtual(scheduler);
        }
    }
}
