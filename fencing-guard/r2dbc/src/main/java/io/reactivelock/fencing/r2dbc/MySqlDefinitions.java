package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.fencing.FencingGuardException.excerpt;
import static io.reactivelock.fencing.r2dbc.internal.MySqlConnections.ERRORS;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.Statement;
import io.reactivelock.fencing.mysql.internal.MySqlRowFence;
import io.reactivelock.fencing.mysql.internal.MySqlSchema;
import io.reactivelock.fencing.mysql.internal.MySqlTable;
import io.reactivelock.fencing.mysql.internal.MySqlTriggers;
import io.reactivelock.fencing.postgresql.FenceCall;
import io.reactivelock.fencing.postgresql.FenceErrors.Stage;
import io.reactivelock.fencing.postgresql.RowFence;
import io.reactivelock.fencing.r2dbc.internal.MySqlConnections;
import io.reactivelock.fencing.r2dbc.internal.Results;
import java.util.List;
import java.util.Objects;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The DDL of the guard for MySQL: its schema, the triggers of enforced tables, and the columns of row fences. */
final class MySqlDefinitions {
    private final MySqlConnections connections;
    private final MySqlSchema schema = MySqlSchema.load();

    MySqlDefinitions(MySqlConnections connections) {
        this.connections = connections;
    }

    Mono<Void> createSchema() {
        String what = "createSchema";
        return objects(what)
                .flatMapIterable(schema::create)
                .concatMap(sql -> connections.inOneStatement(what, connection -> run(connection, List.of(sql))))
                .onErrorMap(e -> ERRORS.own(what, Stage.COMMIT, e))
                .then(verifySchema(what));
    }

    Mono<Void> verifySchema(String what) {
        return objects(what).doOnNext(existing -> schema.verify(what, existing)).then();
    }

    private Mono<List<String>> objects(String what) {
        return connections.ask(what, connection -> texts(connection.createStatement(MySqlSchema.EXISTING)));
    }

    Mono<Void> enforce(String name, String expression) {
        MySqlTable table = MySqlTable.parse(name);
        String probe = MySqlTriggers.probe(table, expression);
        String what = "enforce on table " + excerpt(name);
        FenceCall existing = MySqlTriggers.existing(what, table);
        return verifySchema(what)
                .then(connections.alter(
                        what,
                        connection -> MySqlConnections.done(connection, probe)
                                .then(Mono.defer(() ->
                                        Results.only(connection.createStatement(MySqlTriggers.DATABASE), String.class)))
                                .zipWhen(
                                        database -> texts(connection, table.columns(what)),
                                        (database, columns) ->
                                                new MySqlTriggers(what, table, expression, database, columns))
                                .flatMap(triggers -> texts(connection, existing)
                                        .flatMap(before -> run(connection, triggers.install(before)))
                                        .then(texts(connection, existing))
                                        .doOnNext(after -> triggers.verify(what, after)))
                                .onErrorMap(e -> ERRORS.ofTriggers(what, e))
                                .then()));
    }

    Mono<Void> lift(String name) {
        MySqlTable table = MySqlTable.parse(name);
        String what = "lift on table " + excerpt(name);
        return connections.alter(
                what,
                connection -> MySqlConnections.done(connection, MySqlTriggers.probeRight(table))
                        .onErrorComplete(ERRORS::isUnknownColumn)
                        .then(texts(connection, MySqlTriggers.existing(what, table)))
                        .flatMap(existing -> run(connection, MySqlTriggers.drop(table, existing)))
                        .onErrorMap(e -> ERRORS.ofTriggers(what, e)));
    }

    Mono<Void> fenceRows(RowFence rows) {
        MySqlTable table = MySqlTable.parse(rows.table());
        String what = "fenceRows on table " + excerpt(rows.table());
        return connections.alter(
                what,
                connection -> texts(connection, table.columns(what))
                        .flatMap(columns -> run(connection, MySqlRowFence.addColumns(what, table, columns))));
    }

    private static Mono<Void> run(Connection connection, List<String> statements) {
        return Flux.fromIterable(statements)
                .concatMap(sql -> MySqlConnections.done(connection, sql).onErrorComplete(ERRORS::isAlreadyDone))
                .then();
    }

    private static Mono<List<String>> texts(Connection connection, FenceCall call) {
        return Mono.defer(() -> texts(Results.statement(connection, call)));
    }

    private static Mono<List<String>> texts(Statement statement) {
        return Flux.from(statement.execute())
                .concatMap(result -> result.map(row -> Objects.requireNonNull(row.get(0, String.class))))
                .collectList();
    }
}
