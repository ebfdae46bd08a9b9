package io.reactivelock.demo;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.R2dbcException;
import io.r2dbc.spi.Result;
import io.r2dbc.spi.Row;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The parent's view of the database: the demo's schema, its tables and the sales log. */
final class ShopDatabase {
    private final DemoDatabase database;
    private final String schema;

    ShopDatabase(DemoDatabase database, String schema) {
        this.database = database;
        this.schema = schema;
    }

    /**
     * The evaluation of one mode's sales log.
     *
     * @param sold the number of sales
     * @param oversold units sold beyond the stock
     * @param lostUpdates sales that were not subtracted from the stock
     * @param overtaken sales based on an outdated read
     * @param lateTokens sales written after a holder with a higher token had started
     * @param fallenTokens sales written after a holder with a higher token had written
     * @param buyers the buyers in the log
     */
    record Log(
            long sold,
            long oversold,
            long lostUpdates,
            long overtaken,
            long lateTokens,
            long fallenTokens,
            Set<Integer> buyers) {}

    /** Creates schema and tables. */
    Mono<Void> create() {
        Mono<Void> ownSchema = database.isPostgres() ? execute("CREATE SCHEMA " + schema) : Mono.empty();
        return ownSchema
                .then(execute(
                        "CREATE TABLE stock (item int PRIMARY KEY, units int NOT NULL, initial int NOT NULL,"
                                + " version bigint NOT NULL DEFAULT 0, highest bigint NOT NULL DEFAULT 0)",
                        "CREATE TABLE sale (buyer int PRIMARY KEY, item int NOT NULL, seq bigint NOT NULL,"
                                + " version_read bigint NOT NULL, token bigint NOT NULL, highest bigint NOT NULL,"
                                + " UNIQUE (item, seq))"))
                .then(database.isPostgres() ? Mono.empty() : execute(StockTable.CREATE_SELL))
                .then(database.createSchemas())
                .onErrorMap(
                        R2dbcException.class,
                        failure -> new DemoException(
                                "The demo cannot create its tables. " + DemoFailures.sentence(failure), failure));
    }

    /** Restores the initial stock and clears the sales log. */
    Mono<Void> reset(DemoPlan plan) {
        return execute("TRUNCATE stock", "TRUNCATE sale")
                .thenMany(Flux.range(0, plan.items()))
                .concatMap(item -> addItem(item, plan.stockOf(item)))
                .then();
    }

    private Mono<Void> addItem(int item, int units) {
        return execute("INSERT INTO stock (item, units, initial) VALUES (" + item + ", " + units + ", " + units + ")");
    }

    /**
     * Evaluates the sales log. Each write stores the stock that it read minus one, so the stock drops only by the sales
     * that the last write saw. All other sales are lost updates.
     */
    Mono<Log> log() {
        Mono<Set<Integer>> buyers = rows(
                        "SELECT buyer FROM sale", row -> number(row, "buyer").intValue())
                .collect(Collectors.toSet());
        return buyers.flatMap(known -> rows(
                        "WITH history AS (SELECT *, max(token) OVER (PARTITION BY item ORDER BY seq"
                                + " ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING) AS earlier FROM sale),"
                                + " item AS (SELECT initial, units, (SELECT count(*) FROM sale WHERE sale.item = stock.item)"
                                + " AS sold FROM stock)"
                                + " SELECT (SELECT count(*) FROM sale) AS sold,"
                                + " (SELECT sum(greatest(sold - initial, -units, 0)) FROM item) AS oversold,"
                                + " (SELECT sum(sold - (initial - units)) FROM item) AS lost,"
                                + " (SELECT count(*) FROM history WHERE version_read <> seq - 1) AS overtaken,"
                                + " (SELECT count(*) FROM history WHERE token < highest) AS late,"
                                + " (SELECT count(*) FROM history WHERE token < earlier) AS fallen",
                        row -> new Log(
                                number(row, "sold"),
                                number(row, "oversold"),
                                number(row, "lost"),
                                number(row, "overtaken"),
                                number(row, "late"),
                                number(row, "fallen"),
                                known))
                .single());
    }

    /** Drops the demo's schema. */
    Mono<Void> drop() {
        return execute("DROP SCHEMA IF EXISTS " + schema + " CASCADE");
    }

    Mono<String> version() {
        return rows("SELECT current_setting('server_version') AS version", row -> String.valueOf(row.get("version")))
                .single();
    }

    Mono<Void> close() {
        return database.close();
    }

    private static Long number(Row row, String column) {
        if (!(row.get(column) instanceof Number value)) {
            throw new IllegalStateException("no number in column " + column);
        }
        return value.longValue();
    }

    private <T> Flux<T> rows(String sql, Function<Row, T> map) {
        return database.use(
                        connection -> Flux.from(connection.createStatement(sql).execute())
                                .flatMap(result -> result.map((row, metadata) -> map.apply(row)))
                                .collectList())
                .flatMapIterable(list -> list);
    }

    private Mono<Void> execute(String... statements) {
        return database.use(connection -> Flux.fromArray(statements)
                        .concatMap(sql -> run(connection, sql))
                        .count())
                .then();
    }

    private static Mono<Void> run(Connection connection, String sql) {
        return Flux.from(connection.createStatement(sql).execute())
                .flatMap(Result::getRowsUpdated)
                .then();
    }
}
