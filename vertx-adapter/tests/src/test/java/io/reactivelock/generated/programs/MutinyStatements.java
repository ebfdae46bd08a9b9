package io.reactivelock.generated.programs;

import io.smallrye.mutiny.Uni;
import io.vertx.core.Context;
import io.vertx.mutiny.sqlclient.Cursor;
import io.vertx.mutiny.sqlclient.PreparedStatement;
import io.vertx.mutiny.sqlclient.SqlConnection;
import io.vertx.mutiny.sqlclient.Transaction;
import io.vertx.mutiny.sqlclient.Tuple;
import java.util.List;
import java.util.concurrent.Executor;
import reactor.core.publisher.Mono;

record MutinyStatements(SqlConnection connection, Context context) implements Statements {
    @Override
    public Mono<Void> text(String sql) {
        return sent(connection.query(sql).execute());
    }

    @Override
    public Mono<Void> write(Form form, Ledger.Write write) {
        Tuple values = Tuple.from(write.values());
        return switch (form) {
            case TEXT -> text(write.text());
            case BATCH -> text(write.text() + "; " + write.text());
            case BOUND -> sent(connection.preparedQuery(write.bound()).execute(values));
            case BINDINGS -> sent(connection.preparedQuery(write.bound()).executeBatch(List.of(values, values)));
            case CURSOR, PREPARED, STREAM -> split(form, write).flatMap(rest -> rest);
        };
    }

    @Override
    public Mono<Mono<Void>> split(Form form, Ledger.Write write) {
        Tuple values = Tuple.from(write.values());
        String sql = form == Form.CURSOR || form == Form.STREAM ? write.cursor() : write.bound();
        return Unis.toMono(connection.prepare(sql).chain(prepared -> switch (form) {
            case CURSOR -> {
                Cursor cursor = prepared.cursor(values);
                yield cursor.read(1)
                        .replaceWith(closing(prepared, readRest(cursor)).then(text(write.text())));
            }
            case STREAM ->
                Uni.createFrom()
                        .item(closing(
                                        prepared,
                                        prepared.createStream(1, values)
                                                .toMulti()
                                                .collect()
                                                .last())
                                .then(text(write.text())));
            case BATCH, BINDINGS ->
                Uni.createFrom().item(closing(prepared, prepared.query().executeBatch(List.of(values, values))));
            case TEXT, BOUND, PREPARED ->
                Uni.createFrom().item(closing(prepared, prepared.query().execute(values)));
        }));
    }

    private static Mono<Void> closing(PreparedStatement prepared, Uni<?> use) {
        return sent(use.eventually(prepared::close));
    }

    private static Uni<Void> readRest(Cursor cursor) {
        return Uni.createFrom()
                .deferred(() -> cursor.hasMore() ? cursor.read(1).chain(() -> readRest(cursor)) : cursor.close());
    }

    /** The client ends a transaction through the object of {@code begin}, and has no switch for auto-commit. */
    @Override
    public Mono<Void> call(ConnectionCall call) {
        return sent(
                switch (call) {
                    case BEGIN -> connection.begin();
                    case COMMIT, AUTO_COMMIT -> connection.begin().chain(Transaction::commit);
                    case ROLLBACK -> connection.begin().chain(Transaction::rollback);
                    case CLOSE -> connection.close();
                });
    }

    private static Mono<Void> sent(Uni<?> request) {
        return Unis.toMono(request.replaceWithVoid());
    }

    @Override
    public Executor replies() {
        return task -> context.runOnContext(nothing -> task.run());
    }
}
