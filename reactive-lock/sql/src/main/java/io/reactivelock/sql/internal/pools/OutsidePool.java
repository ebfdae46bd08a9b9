package io.reactivelock.sql.internal.pools;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import javax.sql.DataSource;

/** Opens connections as a known JDBC pool does, but outside it, because all of its own may be waiting. Methods block. */
public final class OutsidePool {
    private final DataSource source;
    private final KnownPools.Found pool;

    private OutsidePool(DataSource source, KnownPools.Found pool) {
        this.source = source;
        this.pool = pool;
    }

    /** Finds a pool of a known kind, also behind wrappers. */
    public static Optional<OutsidePool> of(DataSource source) {
        return KnownPools.behind(source).map(pool -> new OutsidePool(source, pool));
    }

    /** Borrows a connection instead if the pool's version or its settings allow none outside it. */
    public Connection connect() throws SQLException {
        Optional<Connection> outside = pool.connect();
        return outside.isPresent() ? outside.get() : source.getConnection();
    }
}
