package io.reactivelock.generated.connections;

/** A pool, and the options in its URL. */
record JdbcSetup(JdbcPool pool, boolean hasFailover, String options) implements Setup<JdbcSide> {
    @Override
    public Client<JdbcSide> open(Tables tables, Wrapping wrapping) {
        String url = tables.database().jdbcUrl() + (options.isEmpty() ? "" : "&" + options);
        return new JdbcClient(
                tables,
                wrapping,
                pool,
                hasFailover ? JdbcDriver.of(tables.pair()).withFailover(url) : url);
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
