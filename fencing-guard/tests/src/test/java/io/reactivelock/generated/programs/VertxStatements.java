package io.reactivelock.generated.programs;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.sqlclient.Cursor;
import io.vertx.sqlclient.PreparedQuery;
import io.vertx.sqlclient.PreparedStatement;
import io.vertx.sqlclient.Query;
import io.vertx.sqlclient.Row;
import io.vertx.sqlclient.RowSet;
import io.vertx.sqlclient.SqlConnection;
import io.vertx.sqlclient.Transaction;
import io.vertx.sqlclient.Tuple;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import reactor.core.publisher.Mono;

record VertxStatements(SqlConnection connection, Context context) implements Statements {
    @Override
    public Mono<Void> text(String sql) {
        Query<RowSet<Row>> query = connection.query(sql);
        return Futures.toMono(query::execute).then();
    }

    @Override
    public Mono<Void> write(Form form, Ledger.Write write) {
        Tuple values = Tuple.from(write.values());
        return switch (form) {
            case TEXT -> text(write.text());
            case BATCH -> text(write.text() + "; " + write.text());
            case BOUND -> bound(write, query -> query.execute(values));
            case BINDINGS -> bound(write, query -> query.executeBatch(List.of(values, values)));
            case CURSOR, PREPARED, STREAM -> split(form, write).flatMap(rest -> rest);
        };
    }

    private Mono<Void> bound(Ledger.Write write, Function<PreparedQuery<RowSet<Row>>, Future<?>> execute) {
        PreparedQuery<RowSet<Row>> query = connection.preparedQuery(write.bound());
        return Futures.toMono(() -> execute.apply(query)).then();
    }

    @Override
    public Mono<Mono<Void>> split(Form form, Ledger.Write write) {
        Tuple values = Tuple.from(write.values());
        String sql = form == Form.CURSOR || form == Form.STREAM ? write.cursor() : write.bound();
        return Futures.toMono(() -> connection.prepare(sql).compose(prepared -> switch (form) {
            case CURSOR -> {
                Cursor cursor = prepared.cursor(values);
                yield cursor.read(1)
                        .map(first -> closing(prepared, () -> readRest(cursor)).then(text(write.text())));
            }
            case STREAM ->
                Future.succeededFuture(
                        closing(prepared, () -> stream(prepared, values)).then(text(write.text())));
            case BATCH, BINDINGS ->
                Future.succeededFuture(closing(prepared, () -> prepared.query().executeBatch(List.of(values, values))));
            case TEXT, BOUND, PREPARED -> {
                PreparedQuery<RowSet<Row>> query = prepared.query();
                yield Future.succeededFuture(closing(prepared, () -> query.execute(values)));
            }
        }));
    }

    private static Mono<Void> closing(PreparedStatement prepared, Supplier<Future<?>> use) {
        return Futures.toMono(() -> use.get().eventually(prepared::close)).then();
    }

    private static Future<Void> readRest(Cursor cursor) {
        return cursor.hasMore() ? cursor.read(1).compose(rows -> readRest(cursor)) : cursor.close();
    }

    private static Future<Void> stream(PreparedStatement prepared, Tuple values) {
        Promise<Void> end = Promise.promise();
        prepared.createStream(1, values)
                .exceptionHandler(end::tryFail)
                .endHandler(end::tryComplete)
                .handler(row -> {});
        return end.future();
    }

    /** The client ends a transaction through the object of {@code begin}, and has no switch for auto-commit. */
    @Override
    public Mono<Void> call(ConnectionCall call) {
        return Futures.toMono(() -> switch (call) {
            case BEGIN -> connection.begin().mapEmpty();
            case COMMIT, AUTO_COMMIT -> transaction().compose(Transaction::commit);
            case ROLLBACK -> transaction().compose(Transaction::rollback);
            case CLOSE -> connection.close();
        });
    }

    private Future<Transaction> transaction() {
        Transaction open = connection.transaction();
        return open == null ? connection.begin() : Future.succeededFuture(open);
    }

    @Override
    public Executor replies() {
        return task -> context.runOnContext(nothing -> task.run());
    }
}
