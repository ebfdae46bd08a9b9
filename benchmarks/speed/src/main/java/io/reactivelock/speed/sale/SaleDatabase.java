package io.reactivelock.speed.sale;

import io.reactivelock.speed.harness.BenchmarkException;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.MySqlServer;
import io.reactivelock.testservers.PostgresServer;
import java.util.Map;

/**
 * A database server that has the schema of the sale, waits for its disk, and accepts the connections of all shops.
 *
 * @param servers the addresses of this server and of Redis
 * @param note a sentence about the server for the report
 * @param pid the process id of the server
 * @param stop stops the server
 */
record SaleDatabase(Servers servers, String note, long pid, Runnable stop) implements AutoCloseable {
    static SaleDatabase start(Product product, String redis) {
        SaleDatabase database = product == Product.POSTGRESQL ? postgres(redis) : mySql(product, redis);
        try {
            Items.createSchema(database.servers());
            return database;
        } catch (RuntimeException e) {
            database.close();
            throw e;
        }
    }

    private static SaleDatabase postgres(String redis) {
        PostgresServer server =
                PostgresServer.start(Map.of("fsync", "on", "synchronous_commit", "on", "max_connections", "1200"));
        return new SaleDatabase(
                new Servers(Product.POSTGRESQL, server.r2dbcUrl(), redis),
                "The server is " + server.description() + ", with `fsync=on`.",
                server.pid().orElseThrow(),
                server::close);
    }

    private static SaleDatabase mySql(Product product, String redis) {
        MySqlFlavour flavour = MySqlFlavour.valueOf(product.name());
        flavour.missingExecutable().ifPresent(reason -> {
            throw new BenchmarkException("Cannot run the sale on " + product.title() + ": " + reason + ".");
        });
        MySqlServer server = MySqlServer.start(
                flavour, "--innodb-flush-log-at-trx-commit=1", "--sync-binlog=1", "--max-connections=1200");
        return new SaleDatabase(
                new Servers(product, server.newDatabase().r2dbcMariadbUrl(), redis),
                "The server is " + server.description() + ", and each commit waits for the disk.",
                server.pid().orElseThrow(),
                server::close);
    }

    @Override
    public void close() {
        stop.run();
    }
}
