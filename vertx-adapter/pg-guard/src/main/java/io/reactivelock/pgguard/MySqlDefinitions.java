package io.reactivelock.pgguard;

import static io.reactivelock.fencing.FencingGuardException.excerpt;
import static io.reactivelock.pgguard.MySqlSession.ERRORS;

import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.mysql.internal.MySqlRowFence;
import io.reactivelock.fencing.mysql.internal.MySqlSchema;
import io.reactivelock.fencing.mysql.internal.MySqlTable;
import io.reactivelock.fencing.mysql.internal.MySqlTransaction;
import io.reactivelock.fencing.mysql.internal.MySqlTriggers;
import io.reactivelock.fencing.postgresql.FenceCall;
import io.reactivelock.fencing.postgresql.FenceErrors.Stage;
import io.reactivelock.fencing.postgresql.RowFence;
import io.vertx.core.Future;
import io.vertx.sqlclient.Pool;
import java.util.List;
import java.util.function.Function;

/** The DDL of the guard for MySQL: its schema, the triggers of enforced tables, and the columns of row fences. */
final class MySqlDefinitions {
    private final Pool pool;
    private final FencingGuardOptions options;
    private final MySqlSchema schema = MySqlSchema.load();

    MySqlDefinitions(Pool pool, FencingGuardOptions options) {
        this.pool = pool;
        this.options = options;
    }

    Future<Void> createSchema() {
        String what = "createSchema";
        return inAutoCommit(
                what,
                Stage.COMMIT,
                session -> objects(session)
                        .compose(existing -> run(session, schema.create(existing)))
                        .compose(created -> verify(what, session)));
    }

    Future<Void> verifySchema() {
        String what = "verifySchema";
        return inAutoCommit(what, Stage.OPEN, session -> verify(what, session));
    }

    Future<Void> enforce(String name, String expression) {
        MySqlTable table = MySqlTable.parse(name);
        String probe = MySqlTriggers.probe(table, expression);
        String what = "enforce on table " + excerpt(name);
        return alter(
                what,
                session -> verify(what, session)
                        .compose(verified -> session.query(probe))
                        .compose(valid -> session.query(MySqlTriggers.DATABASE).compose(MySqlSession::text))
                        .compose(database -> texts(session, table.columns(what))
                                .map(columns -> new MySqlTriggers(what, table, expression, database, columns)))
                        .compose(triggers -> install(what, session, triggers, MySqlTriggers.existing(what, table)))
                        .recover(error -> Future.failedFuture(ERRORS.ofTriggers(what, error))));
    }

    private static Future<Void> install(String what, MySqlSession session, MySqlTriggers triggers, FenceCall existing) {
        return texts(session, existing)
                .compose(before -> run(session, triggers.install(before)))
                .compose(installed -> texts(session, existing))
                .compose(after -> {
                    triggers.verify(what, after);
                    return Future.succeededFuture();
                });
    }

    Future<Void> lift(String name) {
        MySqlTable table = MySqlTable.parse(name);
        String what = "lift on table " + excerpt(name);
        return alter(
                what,
                session -> session.query(MySqlTriggers.probe(table, "1"))
                        .compose(exists -> texts(session, MySqlTriggers.existing(what, table)))
                        .compose(existing -> run(session, MySqlTriggers.drop(table, existing)))
                        .recover(error -> Future.failedFuture(ERRORS.ofTriggers(what, error))));
    }

    Future<Void> fenceRows(RowFence rows) {
        MySqlTable table = MySqlTable.parse(rows.table());
        String what = "fenceRows on table " + excerpt(rows.table());
        return alter(
                what,
                session -> texts(session, table.columns(what))
                        .compose(columns -> run(session, MySqlRowFence.addColumns(what, table, columns))));
    }

    private Future<Void> verify(String what, MySqlSession session) {
        return objects(session).compose(existing -> {
            schema.verify(what, existing);
            return Future.succeededFuture();
        });
    }

    /** Runs DDL on a user's table. The limit for its wait stays in the session, so the connection is closed. */
    private Future<Void> alter(String what, Function<MySqlSession, Future<Void>> statements) {
        return inAutoCommit(
                what,
                Stage.COMMIT,
                session -> session.query(MySqlTransaction.limitTableWaits(options))
                        .compose(limited -> statements.apply(session))
                        .andThen(done -> session.sever()));
    }

    /** Checks the mode first, because DDL would commit an open transaction. */
    private Future<Void> inAutoCommit(String what, Stage stage, Function<MySqlSession, Future<Void>> statements) {
        return MySqlSession.borrow(
                pool,
                what,
                options,
                session -> session.requireAutoCommit(what)
                        .compose(clean -> statements.apply(session))
                        .recover(error -> Future.failedFuture(ERRORS.own(what, stage, error))));
    }

    private static Future<Void> run(MySqlSession session, List<String> statements) {
        return MySqlSession.each(
                statements,
                sql -> session.query(sql)
                        .recover(error ->
                                ERRORS.isAlreadyDone(error) ? Future.succeededFuture() : Future.failedFuture(error)));
    }

    private static Future<List<String>> objects(MySqlSession session) {
        return session.query(MySqlSchema.EXISTING).map(MySqlSession::texts);
    }

    private static Future<List<String>> texts(MySqlSession session, FenceCall call) {
        return session.run(call).map(MySqlSession::texts);
    }
}
