package io.reactivelock.generated.programs;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.Result;
import io.r2dbc.spi.Statement;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

record R2dbcStatements(Connection connection) implements Statements {
    @Override
    public Mono<Void> text(String sql) {
        return read(connection.createStatement(sql).execute());
    }

    @Override
    public Mono<Void> write(Form form, Ledger.Write write) {
        return finish(form, write, execute(form, write));
    }

    /** Uses one statement, because a driver may emit a second result only after the first one was read. */
    @Override
    public Mono<Mono<Void>> split(Form form, Ledger.Write write) {
        Form single = form == Form.BATCH ? Form.TEXT : form == Form.BINDINGS ? Form.BOUND : form;
        return Flux.from(execute(single, write))
                .collectList()
                .map(results -> finish(form, write, Flux.fromIterable(results)));
    }

    private Mono<Void> finish(Form form, Ledger.Write write, Publisher<? extends Result> results) {
        return form == Form.CURSOR ? read(results).then(Mono.defer(() -> text(write.text()))) : read(results);
    }

    private Publisher<? extends Result> execute(Form form, Ledger.Write write) {
        return switch (form) {
            case TEXT -> connection.createStatement(write.text()).execute();
            case BOUND -> bind(connection.createStatement(write.bound()), write).execute();
            case BATCH ->
                connection.createBatch().add(write.text()).add(write.text()).execute();
            case BINDINGS ->
                bind(bind(connection.createStatement(write.bound()), write).add(), write)
                        .execute();
            case CURSOR ->
                bind(connection.createStatement(write.cursor()), write)
                        .fetchSize(1)
                        .execute();
            case PREPARED, STREAM -> throw new IllegalArgumentException("R2DBC has no form " + form);
        };
    }

    private static Statement bind(Statement statement, Ledger.Write write) {
        return statement.bind(0, write.values().get(0)).bind(1, write.values().get(1));
    }

    private static Mono<Void> read(Publisher<? extends Result> results) {
        return Flux.from(results).concatMap(Result::getRowsUpdated).then();
    }

    @Override
    public Mono<Void> call(ConnectionCall call) {
        return Mono.from(
                switch (call) {
                    case BEGIN -> connection.beginTransaction();
                    case COMMIT -> connection.commitTransaction();
                    case ROLLBACK -> connection.rollbackTransaction();
                    case AUTO_COMMIT -> connection.setAutoCommit(true);
                    case CLOSE -> connection.close();
                });
    }
}
