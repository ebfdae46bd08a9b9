package io.reactivelock.blocking.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One request of a thread to a wrapper or a router of pools. It tells whether a fence below has dealt with the
 * connection, which the connection itself cannot always show.
 */
public final class WrappedBorrow implements AutoCloseable {
    private static final ThreadLocal<@Nullable WrappedBorrow> CURRENT = new ThreadLocal<>();

    private final @Nullable WrappedBorrow outer = CURRENT.get();
    private final Object wrapper;
    private final List<Connection> lent = new ArrayList<>(1);

    private WrappedBorrow(Object wrapper) {
        this.wrapper = wrapper;
    }

    public static WrappedBorrow begin(Object wrapper) {
        WrappedBorrow borrow = new WrappedBorrow(wrapper);
        CURRENT.set(borrow);
        return borrow;
    }

    /** Notes that the fence of a pool lends a connection on this thread, so that the wrapper's leases are its own. */
    public static void serve(Object pool) {
        WrappedBorrow borrow = CURRENT.get();
        if (borrow != null) {
            PoolKeys.addWrapper(pool, borrow.wrapper);
        }
    }

    /** Notes the connection that a fence has lent on this thread, and returns it. */
    public static Connection lent(Connection connection) {
        WrappedBorrow borrow = CURRENT.get();
        if (borrow != null) {
            borrow.lent.add(connection);
        }
        return connection;
    }

    /** Tells whether a fence lies below a connection, as when a wrapper lends one that it has kept. */
    public static boolean isFenced(Connection connection) {
        try {
            return connection.isWrapperFor(WrappedBorrow.class);
        } catch (SQLException | UnsupportedOperationException noAnswer) {
            return false;
        }
    }

    /** A closed connection does not count, because a router can borrow one only to look up its target. */
    public boolean isServed() {
        return lent.stream().anyMatch(WrappedBorrow::mayBeOpen);
    }

    private static boolean mayBeOpen(Connection connection) {
        try {
            return !connection.isClosed();
        } catch (SQLException noAnswer) {
            return true;
        }
    }

    @Override
    public void close() {
        CURRENT.set(outer);
    }
}
