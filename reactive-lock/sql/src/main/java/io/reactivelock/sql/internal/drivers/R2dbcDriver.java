package io.reactivelock.sql.internal.drivers;

import io.r2dbc.spi.Connection;
import org.jspecify.annotations.Nullable;

/**
 * The internals of one R2DBC driver. Each method takes the driver's own connection, and throws a
 * {@link ReflectiveOperationException} if a member is missing. Its caller then warns.
 */
interface R2dbcDriver {

    /** Tells whether a connection, a factory or their metadata belong to this driver. */
    boolean owns(Object part);

    /** Returns the current connection of Reactor Netty, on which all known drivers build. */
    @Nullable
    Object transport(Connection bare) throws ReflectiveOperationException;

    /** Tells whether the driver never replaces the session behind this connection. */
    default boolean keepsSession(Connection bare) throws ReflectiveOperationException {
        return true;
    }
}
