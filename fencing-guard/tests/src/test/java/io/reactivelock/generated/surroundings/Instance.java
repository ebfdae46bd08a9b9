package io.reactivelock.generated.surroundings;

import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.spi.LockBackend;
import java.util.function.Consumer;

/** One instance of an application, with its pool. Work runs on the calling thread, and its error rolls back. */
interface Instance {
    int POOL_SIZE = 3;

    /** Runs a transaction that takes no lock. */
    void transaction(Consumer<Session> work);

    /** Runs a transaction under a lock. */
    void locked(LockRequest lock, Consumer<Session> work);

    void verifySchema();

    /** An instance without the library. */
    interface Bare extends Instance {
        /** Returns the lock store that a user of this driver would choose for the application's own database. */
        LockBackend lockStore();

        /** Returns an instance that uses the same pool through the library. */
        Instance fenced(LockClient locks, FencingGuardOptions options);

        @Override
        default void locked(LockRequest lock, Consumer<Session> work) {
            transaction(work);
        }

        /** The control has no schema of the library. */
        @Override
        default void verifySchema() {}
    }
}
