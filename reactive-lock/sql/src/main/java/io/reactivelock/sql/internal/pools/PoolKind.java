package io.reactivelock.sql.internal.pools;

import io.reactivelock.shared.internal.ForeignType;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * All that this library knows about one JDBC pool. {@link KnownPools} lists the kinds, and no other class tests for a
 * pool. An implementation must load without its pool on the class path. All methods may block.
 *
 * <p>A method throws a {@link ReflectiveOperationException} if this version of the pool lacks a member. The caller then
 * warns once.
 */
interface PoolKind {

    /** Returns the prefixes of the names of this pool's data sources. Each of them leads to one address. */
    List<String> packages();

    /** Returns the type of the pool object that the other methods get. It is found behind wrappers too. */
    ForeignType pools();

    /**
     * Logs in as the pool does, but outside it. The close of that connection must end its session.
     *
     * @return nothing if the pool's settings allow no such connection
     */
    Optional<Connection> connect(Object pool) throws SQLException, ReflectiveOperationException;

    /**
     * Begins an eviction. The caller then ends the driver's connection, and finishes the eviction.
     *
     * @param pool the pool of this kind behind the data source, or null if there is none or a wrapper hides it
     * @param handle the connection as the borrower has it, which may be a wrapper around the pool's own handle
     * @param own the driver's connection below the handle, which may have ended already
     * @return nothing if no pool of this kind has lent the connection
     */
    Optional<Eviction> evict(@Nullable Object pool, Connection handle, Connection own)
            throws SQLException, ReflectiveOperationException;

    /** Returns a twin of the pool behind a source, if this kind can repeat all settings of its connections. */
    default Optional<PoolTwin> twin(DataSource source) throws SQLException {
        return Optional.empty();
    }

    /**
     * Tells whether a source is itself a pool of this kind that leaves its own statements uncommitted on the connections
     * that it lends. This method does not block.
     */
    default boolean leavesSetUpOpen(DataSource source) {
        return false;
    }

    /** Tells whether the settings of a pool of this kind can leave one of its own statements uncommitted. */
    default boolean hasUncommittedSetUp(Object pool) {
        return false;
    }

    /** The step after the end of the driver's connection. */
    @FunctionalInterface
    interface Eviction {

        /** The step for a pool that has been told already. */
        Eviction DONE = () -> true;

        /** Tells whether the pool is sure to drop the connection, at the latest at its return. */
        boolean finish() throws SQLException;
    }
}
