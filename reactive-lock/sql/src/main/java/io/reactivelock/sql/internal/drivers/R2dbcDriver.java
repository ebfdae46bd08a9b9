package io.reactivelock.sql.internal.drivers;

import io.r2dbc.spi.Connection;
import org.jspecify.annotations.Nullable;

/**
 * Reflective access to one R2DBC driver, for operations that R2DBC lacks. Implementations are stateless, and
 * {@link R2dbcDrivers} lists them.
 *
 * <p>A {@code connection} parameter is the driver's connection, without any pool wrapper. A method throws a
 * {@link ReflectiveOperationException} if the driver's version lacks a member, which its caller turns into a warning.
 */
interface R2dbcDriver {

    /** Returns whether a connection, a factory or their metadata belong to this driver. It does not unwrap. */
    boolean owns(Object object);

    /** Returns the Reactor Netty connection that the driver currently uses, or null if there is none. */
    @Nullable
    Object transport(Connection connection) throws ReflectiveOperationException;

    /** Returns the session id from the server's handshake, or null if it is unknown. */
    default @Nullable Number handshakeSessionId(Connection connection) throws ReflectiveOperationException {
        return null;
    }

    /** Returns whether the driver never replaces the session behind this connection. */
    default boolean keepsSession(Connection connection) throws ReflectiveOperationException {
        return true;
    }
}
