package io.reactivelock.chaos.fault;

import java.util.List;

/** The SQL server with the data and the fences, and a proxy in front of it. Safe for use by several threads. */
interface DataServer extends AutoCloseable {
    static DataServer start(ChaosTopology topology) {
        return topology.flavour().<DataServer>map(MySqlData::new).orElseGet(PostgresData::new);
    }

    /** Returns the R2DBC URL for the worker with this number: through the proxy. */
    String url(int process);

    /** Returns the R2DBC URL for observers. It bypasses the proxy, and faults that choose sessions spare it. */
    String controlUrl();

    String description();

    /** Returns the faults of the server and of its proxy. */
    List<Fault> faults();

    @Override
    void close();
}
