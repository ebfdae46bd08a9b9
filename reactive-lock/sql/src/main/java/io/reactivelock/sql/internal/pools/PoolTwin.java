package io.reactivelock.sql.internal.pools;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import javax.sql.DataSource;

/** Opens connections outside a pool that find the same tables as those inside it. */
public interface PoolTwin {

    /** Returns a twin of the pool behind a source, if the kind of that pool offers one. This method may block. */
    static Optional<PoolTwin> of(DataSource source) throws SQLException {
        return KnownPools.twin(source);
    }

    /** Returns a new connection in auto-commit, with the pool's current credentials. This method blocks. */
    Connection connect() throws SQLException;

    /** Returns the JDBC URL, if it is known without a connection. */
    Optional<String> url();

    /** Returns the pool if each of its borrowers is known to see the same tables. */
    Optional<DataSource> poolWithSameTables();
}
