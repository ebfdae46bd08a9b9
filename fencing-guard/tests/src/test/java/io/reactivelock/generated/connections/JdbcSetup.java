package io.reactivelock.generated.connections;

import io.reactivelock.generated.Server;

/** A pool, and the options in its URL. */
record JdbcSetup(JdbcPool pool, boolean hasFailover, String options) implements Setup<JdbcSide> {
    @Override
    public Client<JdbcSide> open(Tables tables, Wrapping wrapping) {
        String url = tables.database().jdbcUrl() + (options.isEmpty() ? "" : "&" + options);
        if (tables.pair().server() == Server.POSTGRESQL) {
            // pgjdbc caches a column's metadata, so only the first of two runs would begin a transaction to read it.
            url += "&databaseMetadataCacheFields=0";
        }
        return new JdbcClient(
                tables,
                wrapping,
                pool,
                hasFailover ? JdbcDriver.of(tables.pair()).withFailover(url) : url);
    }

    @Override
    public boolean isManual() {
        return !pool.isAutoCommit();
    }

    @Override
    public boolean mayChangeSession() {
        return hasFailover;
    }

    @Override
    public boolean forgetsTransactionAtError() {
        return options.contains("useLocalTransactionState=true");
    }

    @Override
    public String toString() {
        return (pool + (hasFailover ? " with a failover URL " : " ") + options).strip();
    }
}
