package io.reactivelock.blocking.internal;

import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tracks one {@code getConnection} call on a wrapper or router. The fences of the pools inside it report here, so that
 * the wrapper's fence knows whether the connection is already handled. The connection cannot always reveal that.
 */
public final class WrappedBorrow implements AutoCloseable {
    private static final ThreadLocal<@Nullable WrappedBorrow> CURRENT = new ThreadLocal<>();

    private final @Nullable WrappedBorrow outer = CURRENT.get();
    private final Object wrapper;
    private final List<Connection> handedOut = new ArrayList<>(1);

    private WrappedBorrow(Object wrapper) {
        this.wrapper = wrapper;
    }

    public static WrappedBorrow begin(Object wrapper) {
        WrappedBorrow borrow = new WrappedBorrow(wrapper);
        CURRENT.set(borrow);
        return borrow;
    }

    /** Makes the leases of the wrapper that this thread is calling, if any, apply to the pool too. */
    public static void linkPool(Object pool) {
        WrappedBorrow borrow = CURRENT.get();
        if (borrow != null) {
            PoolKeys.addWrapper(pool, borrow.wrapper);
        }
    }

    /** Records a connection that a fence is handing out on this thread, and returns it. */
    public static Connection handOut(Connection connection) {
        WrappedBorrow borrow = CURRENT.get();
        if (borrow != null) {
            borrow.handedOut.add(connection);
        }
        return connection;
    }

    /** Returns whether a connection is or wraps a fenced one, as when a wrapper reuses an earlier connection. */
    public static boolean isFenced(Connection connection) {
        try {
            return connection.isWrapperFor(WrappedBorrow.class);
        } catch (SQLException | UnsupportedOperationException unknown) {
            return false;
        }
    }

    /** Implemented by the invocation handler of a fenced connection. */
    public interface Handler {
        Connection poolConnection();
    }

    /** Returns the pool's own connection if the argument is a fenced one, and otherwise the argument. */
    public static Connection withoutFence(Connection connection) {
        return Proxy.isProxyClass(connection.getClass())
                        && Proxy.getInvocationHandler(connection) instanceof Handler handler
                ? withoutFence(handler.poolConnection())
                : connection;
    }

    /**
     * Returns whether an inner fence has handed out a connection. Closed ones do not count, because a router can borrow
     * one just to look up its target.
     */
    public boolean isHandled() {
        return handedOut.stream().anyMatch(WrappedBorrow::mayBeOpen);
    }

    public static boolean mayBeOpen(Connection connection) {
        try {
            return !connection.isClosed();
        } catch (SQLException unknown) {
            return true;
        }
    }

    @Override
    public void close() {
        CURRENT.set(outer);
    }
}
