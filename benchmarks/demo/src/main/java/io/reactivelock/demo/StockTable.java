package io.reactivelock.demo;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.Result;
import io.r2dbc.spi.Statement;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A seller's operations on the stock table. */
record StockTable(DemoDatabase database) {
    private static final Pattern PARAMETER = Pattern.compile("\\?");

    /**
     * The stock of an item, as a seller read it.
     *
     * @param units the remaining units
     * @param version the number of earlier writes to the row
     */
    record Stock(int units, long version) {}

    /**
     * Records that the holder of this token is about to read. It rejects no token; the record lets the sales log show
     * whether a later holder had started before a write.
     */
    Mono<Void> enter(int item, long token) {
        return database.use(connection -> update(
                        connection, "UPDATE stock SET highest = ? WHERE item = ? AND highest < ?", token, item, token))
                .then();
    }

    /** Reads the stock of an item. */
    Mono<Stock> read(int item) {
        return database.use(connection -> execute(connection, "SELECT units, version FROM stock WHERE item = ?", item)
                .flatMap(result ->
                        result.map(row -> new Stock(row.get("units", Integer.class), row.get("version", Long.class))))
                .single());
    }

    /**
     * Writes the stock that was read, minus one. The same transaction logs the sale with its position in the order of
     * writes, so the log is exact.
     */
    Mono<Boolean> sell(Connection connection, int item, int buyer, Stock read, long token) {
        String sale = "UPDATE stock SET units = ?, version = version + 1 WHERE item = ?";
        String log = "INSERT INTO sale (buyer, item, seq, version_read, token, highest)"
                + " SELECT ?, item, version, ?, ?, highest FROM ";
        if (database.isPostgres()) {
            String both = "WITH sold AS (" + sale + " RETURNING item, version, highest) " + log + "sold";
            return update(connection, both, read.units() - 1, item, buyer, read.version(), token);
        }
        Mono<Boolean> both = update(connection, sale, read.units() - 1, item)
                .then(update(connection, log + "stock WHERE item = ?", buyer, read.version(), token, item));
        return connection.isAutoCommit() ? inTransaction(connection, both) : both;
    }

    private static Mono<Boolean> inTransaction(Connection connection, Mono<Boolean> work) {
        return Mono.from(connection.beginTransaction())
                .then(work)
                .delayUntil(done -> connection.commitTransaction())
                .onErrorResume(
                        failure -> Mono.from(connection.rollbackTransaction()).then(Mono.error(failure)));
    }

    private Mono<Boolean> update(Connection connection, String sql, Object... values) {
        return execute(connection, sql, values).flatMap(Result::getRowsUpdated).then(Mono.just(true));
    }

    /** Runs a statement with {@code ?} for each value. PostgreSQL needs numbered parameters instead. */
    private Flux<Result> execute(Connection connection, String sql, Object... values) {
        return Flux.defer(() -> {
            Statement statement = connection.createStatement(database.isPostgres() ? numbered(sql) : sql);
            for (int index = 0; index < values.length; index++) {
                statement.bind(index, values[index]);
            }
            return Flux.<Result>from(statement.execute());
        });
    }

    private static String numbered(String sql) {
        AtomicInteger number = new AtomicInteger();
        return PARAMETER.matcher(sql).replaceAll(parameter -> "\\$" + number.incrementAndGet());
    }
}
