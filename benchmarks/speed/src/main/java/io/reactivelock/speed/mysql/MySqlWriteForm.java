package io.reactivelock.speed.mysql;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.Result;
import io.r2dbc.spi.Statement;
import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.fencing.mysql.MySqlFencingGuard;
import io.reactivelock.fencing.postgresql.RowFence;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** How a row of MySQL or MariaDB is written: without the guard, or with one of its three checks. */
public enum MySqlWriteForm {
    /** The statement alone, in auto-commit. */
    PLAIN("unfenced"),
    /** The statement through the guard's {@code update}, whose check locks the fence in the same statement. */
    LOCKING("locking check"),
    /** The statement through the guard's {@code update} for a row fence, which keeps the token in the row itself. */
    ROW("row fence"),
    /** The statement between BEGIN and COMMIT. */
    TRANSACTION("unfenced transaction"),
    /** The statement in a transaction of the guard's {@code write}, whose check writes the fence. */
    WRITING("writing check");

    private static final int ROWS = 1_000;
    private static final FencingToken TOKEN = new FencingToken(1, new Holder(1, 1));
    private static final RowFence IN_ROWS = RowFence.of("account", "id", "account:");
    private static final String SQL = "UPDATE account SET amount = amount + ? WHERE id = ?";

    private final String title;

    MySqlWriteForm(String title) {
        this.title = title;
    }

    /** A writer that updates the rows in order, with the given concurrency, and blocks until all writes complete. */
    interface Writes {
        void run(int count, int inFlight);
    }

    String title() {
        return title;
    }

    /** Creates and fills the table, and advances the fence of each row. */
    static void createTables(Database database, String url) {
        database.execute("CREATE TABLE account (id INT PRIMARY KEY, amount BIGINT NOT NULL DEFAULT 0)");
        database.execute(IntStream.range(0, ROWS)
                .mapToObj(row -> "(" + row + ")")
                .collect(Collectors.joining(", ", "INSERT INTO account (id) VALUES ", "")));
        ConnectionPool pool = Database.pool(url);
        try {
            R2dbcFencingGuard guard = MySqlFencingGuard.create(pool);
            guard.createSchema()
                    .then(guard.fenceRows(IN_ROWS))
                    .thenMany(Flux.range(0, ROWS))
                    .concatMap(row -> guard.advance(resource(row), TOKEN)
                            .then(guard.advance(IN_ROWS, String.valueOf(row), TOKEN)))
                    .blockLast();
        } finally {
            pool.close().block();
        }
    }

    Writes open(ConnectionFactory pool) {
        R2dbcFencingGuard guard = MySqlFencingGuard.create(pool);
        IntFunction<Mono<Long>> write = switch (this) {
            case PLAIN ->
                row -> Mono.usingWhen(pool.create(), connection -> update(connection, row), Connection::close);
            case LOCKING -> row -> guard.update(resource(row), TOKEN, SQL, statement -> bind(statement, row));
            case ROW ->
                row -> guard.update(IN_ROWS, String.valueOf(row), TOKEN, SQL, statement -> bind(statement, row));
            case TRANSACTION ->
                row -> Mono.usingWhen(pool.create(), connection -> inTransaction(connection, row), Connection::close);
            case WRITING -> row -> guard.write(resource(row), TOKEN, connection -> update(connection, row));
        };
        return (count, inFlight) -> Flux.range(0, count)
                .flatMap(i -> write.apply(i % ROWS).filter(rows -> rows == 1).single(), inFlight)
                .blockLast();
    }

    private static Mono<Long> inTransaction(Connection connection, int row) {
        return Mono.from(connection.beginTransaction())
                .then(Mono.defer(() -> update(connection, row)))
                .delayUntil(rows -> connection.commitTransaction());
    }

    private static Mono<Long> update(Connection connection, int row) {
        return Flux.from(bind(connection.createStatement(SQL), row).execute())
                .flatMap(Result::getRowsUpdated)
                .single();
    }

    private static String resource(int row) {
        return "account:" + row;
    }

    private static Statement bind(Statement statement, int row) {
        return statement.bind(0, 1).bind(1, row);
    }
}
