package io.reactivelock.sql.internal;

import java.sql.Connection;
import java.sql.SQLException;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Reads tokens on a replica's JDBC connection while a lock holder waits for it to catch up. The queries run on other
 * threads, so that the holder's wait can time out. Thread-safe.
 */
public final class ReplicaConnection {
    private static final Logger LOG = Loggers.getLogger(ReplicaConnection.class);

    private final Connection connection;
    private final JdbcSchemaProbe probe;

    public ReplicaConnection(Connection connection, JdbcSchemaProbe probe) {
        this.connection = connection;
        this.probe = probe;
    }

    public Mono<String> readToken(String lock) {
        return Mono.fromCallable(() -> queryToken(lock)).subscribeOn(Schedulers.boundedElastic());
    }

    private synchronized String queryToken(String lock) throws SQLException {
        String product = connection.getMetaData().getDatabaseProductName();
        return probe.queryForString(connection, GuardProbe.tokenQuery(product, lock));
    }

    /** Waits for a query that has outlasted the holder's wait. The probe's timeout limits that query. */
    public synchronized void awaitIdle() {
        // Entering the monitor is the wait.
    }

    /** Returns the connection to its pool once any running query has finished. */
    public void closeInBackground() {
        Schedulers.boundedElastic().schedule(this::close);
    }

    private synchronized void close() {
        try {
            connection.close();
        } catch (SQLException e) {
            LOG.debug("Could not close the connection to a replica", e);
        }
    }
}
