package io.reactivelock.speed.adapter;

import io.reactivelock.speed.harness.LockNames;

/** A client that runs cycles in the usual style of its API. */
interface Cycles extends AutoCloseable {
    /** More names than cycles in flight, so that concurrent cycles never share a name. */
    LockNames NAMES = new LockNames(8_192);

    /** Returns the lock name for a cycle. */
    static String name(int cycle) {
        return NAMES.of(cycle);
    }

    /**
     * Runs uncontended cycles and blocks until all have completed. Fails if any cycle fails.
     *
     * @param count the total number of cycles
     * @param inFlight the number of concurrent cycles
     */
    void run(int count, int inFlight);

    /** Closes the client's resources and blocks until they are closed. */
    @Override
    void close();
}
