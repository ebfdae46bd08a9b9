package io.reactivelock.sql.internal.drivers;

import io.reactivelock.shared.internal.ForeignType;
import java.lang.reflect.InvocationHandler;
import java.net.Socket;
import java.sql.Connection;
import org.jspecify.annotations.Nullable;

/**
 * The internals of one JDBC driver. Each method takes the driver's own connection, and throws a
 * {@link ReflectiveOperationException} if a member is missing. {@link JdbcDrivers} then warns.
 */
interface JdbcDriver {

    /** Returns the type of the driver's connections. */
    ForeignType connections();

    /** Returns the current socket, or null after a close. It does not wait for a running statement. */
    @Nullable
    Socket socket(Connection own) throws ReflectiveOperationException;

    /** Returns the session id in the server's greeting. It does not wait for a running statement. */
    @Nullable
    Number handshakeSessionId(Connection own) throws ReflectiveOperationException;

    /** Tells whether the driver never replaces the session behind this connection. */
    boolean keepsSession(Connection own) throws ReflectiveOperationException;

    /** Tells the driver, ahead of an abort, that the connection is broken. */
    default void reportAsBroken(Connection own) throws ReflectiveOperationException {}

    /** Returns the object through which a close must pass, so that the driver does not reconnect. */
    default @Nullable InvocationHandler failover(Connection own) throws ReflectiveOperationException {
        return null;
    }
}
