package io.reactivelock.sql.internal.pools;

import io.reactivelock.shared.internal.reflection.ForeignType;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * An adapter for one JDBC pool library: it evicts connections, and opens connections outside the pool.
 * {@link KnownPools} holds one instance per library. An implementation is stateless, and must load without its library
 * on the class path. Its methods may block.
 *
 * <p>A method throws {@link ReflectiveOperationException} if the installed version of the pool lacks an internal
 * member. The caller then warns once. The subclass {@code InvocationTargetException} instead carries an error of the
 * pool or driver, such as a failed login.
 */
interface PoolKind {

    /** Returns the class name prefixes of this library's data sources, each of which is assumed to use one JDBC URL. */
    List<String> packagePrefixes();

    /** Returns the type to which a data source is unwrapped to get the {@code pool} argument of the other methods. */
    ForeignType poolType();

    /**
     * Opens a connection with the pool's credentials, but outside the pool. Closing it must end its database session.
     *
     * @return empty if the pool's settings allow no such connection
     */
    Optional<Connection> connect(Object pool) throws SQLException, ReflectiveOperationException;

    /**
     * Like {@link #connect}, in auto-commit mode and with the pool's catalog, schema and init SQL.
     *
     * @return empty if this adapter cannot reproduce these settings
     */
    Optional<Connection> connectFresh(Object pool) throws SQLException, ReflectiveOperationException;

    /** Returns whether the application has given the pool code that can change a connection at its checkout. */
    default boolean preparesCheckouts(Object pool) throws ReflectiveOperationException {
        return false;
    }

    /**
     * Begins an eviction. The caller then closes the physical connection, and calls {@link Eviction#finish}.
     *
     * @param pool the pool of this kind behind the data source, or null if there is none or a wrapper hides it
     * @param handle the borrower's connection, which may be a wrapper around the pool's own handle
     * @param physical the driver's connection below the handle, which may already be closed
     * @return empty if the connection does not come from a pool of this kind, or cannot be traced to it
     */
    Optional<Eviction> beginEviction(@Nullable Object pool, Connection handle, Connection physical)
            throws SQLException, ReflectiveOperationException;

    /** Returns the pool's JDBC URL, for a pool that has no {@link UnpooledSource} to tell it. */
    default Optional<String> url(Object pool) throws ReflectiveOperationException {
        return Optional.empty();
    }

    /** The part of an eviction that runs after the physical connection is closed. */
    @FunctionalInterface
    interface Eviction {

        /** For a pool that has already been notified. */
        Eviction DONE = () -> true;

        /**
         * Notifies the pool if that is still necessary, and returns whether it will certainly discard the connection
         * once the handle is closed.
         */
        boolean finish() throws SQLException;
    }
}
