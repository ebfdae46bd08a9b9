package io.reactivelock.sql.internal.drivers;

import io.reactivelock.shared.internal.reflection.ForeignType;
import java.lang.reflect.InvocationHandler;
import java.net.Socket;
import java.sql.Connection;
import org.jspecify.annotations.Nullable;

/**
 * Reflective access to one JDBC driver, for operations that JDBC lacks. Implementations are stateless.
 *
 * <p>A connection parameter is the driver's own connection, without any pool proxy. A method throws a
 * {@link ReflectiveOperationException} if the driver's version lacks a member, which its caller turns into a warning.
 */
interface JdbcDriver {

    /** Returns the type of the driver's connections. */
    ForeignType connectionType();

    /** Returns the current socket, which may be null after a close. It does not wait for a running statement. */
    @Nullable
    Socket socket(Connection connection) throws ReflectiveOperationException;

    /**
     * Returns the session id from the server's handshake, or null if it is unknown. It does not wait for a running
     * statement.
     */
    @Nullable
    Number handshakeSessionId(Connection connection) throws ReflectiveOperationException;

    /** Returns whether the driver never replaces the session behind this connection. */
    boolean keepsSession(Connection connection) throws ReflectiveOperationException;

    /** Returns the driver's record of whether a transaction is open, including a failed one. It sends nothing. */
    boolean reportsTransaction(Connection connection) throws ReflectiveOperationException;

    /** Notifies the driver's built-in pool, if it has one, that the connection is broken. */
    default void reportAsBroken(Connection connection) throws ReflectiveOperationException {}

    /** Returns the proxy handler that must see {@code close()} to prevent a reconnect, or null if none is needed. */
    default @Nullable InvocationHandler failoverProxy(Connection connection) throws ReflectiveOperationException {
        return null;
    }
}
