package io.reactivelock.generated.connections;

import io.reactivelock.Lease;
import java.util.List;

/** An application with one pool and its guard. */
interface Client<S extends Side> extends AutoCloseable {
    /** Two connections are for the holder, and the guard may want a third. */
    int CONNECTIONS = 3;

    interface Lender<S> {
        S borrow(int side) throws Exception;

        /** Runs the rest of the program under the lease, also on the connections that it has borrowed before. */
        void lock(Rest rest) throws Exception;
    }

    interface Rest {
        void run() throws Exception;
    }

    interface Program<S> {
        void run(Lender<S> lender) throws Exception;
    }

    /**
     * A connection as its next borrower finds it.
     *
     * @param settings the settings of the session and the driver, or an empty string if they are those of a new one
     */
    record Returned(boolean isManual, boolean hasTransaction, String settings) {}

    void advance(Lease lease);

    /** Runs a program on wrapped connections with a lease, or on bare ones if the lease is null. */
    void run(Lease lease, Program<S> program) throws Exception;

    /**
     * Borrows every connection, and ends its transaction. Those of the last program also get their first settings.
     *
     * @param commits whether an abandoned transaction commits, as it does with the next borrower's own
     * @param asksDriver whether to read the driver's settings too, which can cost round trips
     * @throws Exception if a connection is beyond repair
     */
    List<Returned> recover(boolean commits, boolean asksDriver) throws Exception;

    @Override
    void close();
}
