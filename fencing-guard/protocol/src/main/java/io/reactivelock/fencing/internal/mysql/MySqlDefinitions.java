package io.reactivelock.fencing.internal.mysql;

import static io.reactivelock.fencing.FencingGuardException.excerpt;

import io.reactivelock.fencing.internal.CallRunner;
import io.reactivelock.fencing.internal.MonitoredSession;
import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.fencing.internal.session.Sql;
import io.reactivelock.fencing.mysql.internal.MySqlSchema;
import io.reactivelock.fencing.postgresql.FenceCall;
import io.reactivelock.fencing.postgresql.FenceErrors.Stage;
import io.reactivelock.fencing.postgresql.RowFence;
import java.util.List;
import java.util.function.Function;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * The DDL of the guard for MySQL: its schema, the triggers of enforced tables, and the columns of row fences.
 *
 * <p>Each DDL statement commits by itself, so no transaction can undo a call that stops halfway. A call therefore reads
 * the catalogue and sends only the missing statements, and its repeat completes the rest.
 */
final class MySqlDefinitions {
    private final CallRunner<?> runner;
    private final MySqlErrors errors;
    private final MySqlDefiners definers;
    private final MySqlPrivileges rights;
    private final MySqlShortcuts shortcuts;
    private final MySqlGenerations generations;
    private final MySqlSchema schema = MySqlSchema.load();

    MySqlDefinitions(CallRunner<?> runner, MySqlErrors errors, MySqlShortcuts shortcuts, MySqlGenerations generations) {
        this.runner = runner;
        this.errors = errors;
        this.shortcuts = shortcuts;
        this.generations = generations;
        this.rights = new MySqlPrivileges(errors);
        this.definers = new MySqlDefiners(errors);
    }

    Mono<Void> createSchema() {
        String what = "createSchema";
        return runner.execute(
                what,
                link -> objects(link, what)
                        .flatMap(existing -> create(link, existing))
                        .then(verify(link, what))
                        .then());
    }

    /** A user who may not create procedures keeps the complete schema of an earlier release. */
    private Mono<Void> create(MonitoredSession<?> link, List<String> existing) {
        List<String> missing = schema.create(existing);
        if (missing.isEmpty()) {
            return Mono.empty();
        }
        return MySqlDdlSettings.restoring(link, link.send(MySqlSchema.MODE).then(run(link, missing)))
                .onErrorComplete(e ->
                        errors.isRejection(e) && MySqlSchema.required(existing).isEmpty());
    }

    Mono<Void> verifySchema() {
        String what = "verifySchema";
        return runner.query(
                what,
                link -> verify(link, what)
                        .flatMap(existing -> rights.warn(link, existing))
                        .then(definers.verify(link, what)));
    }

    /**
     * Evaluates the expression first, because the server accepts a trigger with a wrong one, which would fail every
     * write. Reads the triggers again at the end, because the server's "already exists" may refer to another table.
     */
    Mono<Void> enforce(String name, String expression) {
        MySqlTable table = MySqlTable.parse(name);
        String probe = MySqlTriggers.probe(table, expression);
        String what = "enforce on table " + excerpt(name);
        FenceCall existing = MySqlTriggers.existing(what, table);
        return alter(
                what,
                link -> verify(link, what)
                        .then(link.send(probe))
                        .then(link.row(Sql.of(MySqlTriggers.DATABASE)))
                        .zipWhen(
                                database -> texts(link, table.columns(what)),
                                (database, columns) ->
                                        new MySqlTriggers(what, table, expression, database.text(), columns))
                        .flatMap(triggers -> texts(link, existing)
                                .flatMap(before -> install(link, what, table, triggers, before))
                                .then(texts(link, existing))
                                .doOnNext(after -> triggers.verify(what, after)))
                        .onErrorMap(e -> errors.ofTriggers(what, e))
                        .then());
    }

    /**
     * A trigger fails every write once its creator is dropped. Another user's triggers therefore stay only if a probe
     * shows that they work, or if the probe shows nothing and this user may not replace them.
     */
    private Mono<Void> install(
            MonitoredSession<?> link, String what, MySqlTable table, MySqlTriggers triggers, List<String> before) {
        Mono<Void> replace = run(link, triggers.replace(before));
        Mono<Void> complete = run(link, triggers.install(before));
        return definers.of(link, what, table).flatMap(state -> switch (state) {
            case WORKING -> complete;
            case BROKEN -> replace;
            case UNKNOWN -> replace.onErrorResume(errors::lacksTriggerRight, e -> complete);
        });
    }

    Mono<Void> lift(String name) {
        MySqlTable table = MySqlTable.parse(name);
        String what = "lift on table " + excerpt(name);
        return alter(
                what,
                link -> link.send(MySqlTriggers.probeRight(table))
                        .onErrorComplete(errors::isUnknownColumn)
                        .then(texts(link, MySqlTriggers.existing(what, table)))
                        .flatMap(existing -> run(link, MySqlTriggers.drop(table, existing)))
                        .onErrorMap(e -> errors.ofTriggers(what, e)));
    }

    Mono<Void> fenceRows(RowFence rows) {
        MySqlTable table = MySqlTable.parse(rows.table());
        String what = "fenceRows on table " + excerpt(rows.table());
        return alter(
                what,
                link -> texts(link, table.columns(what))
                        .flatMap(columns -> run(link, MySqlRowFence.addColumns(what, table, columns))));
    }

    /**
     * Runs DDL on a user's table. It waits for the table only up to the lock timeout, because the application's
     * statements queue behind waiting DDL.
     */
    private Mono<Void> alter(String what, Function<MonitoredSession<?>, Mono<Void>> statements) {
        return runner.execute(
                what,
                link -> MySqlDdlSettings.restoring(
                        link,
                        link.send(MySqlTransactionSql.limitTableWaits(runner.options()))
                                .then(link.send(MySqlTriggers.MODE))
                                .then(statements.apply(link))));
    }

    /** Emits the existing objects if they suffice. */
    private Mono<List<String>> verify(MonitoredSession<?> link, String what) {
        return objects(link, what)
                .doOnNext(existing -> schema.verify(what, existing))
                .doOnNext(shortcuts::learnFrom)
                .doOnNext(generations::learnFrom);
    }

    private Mono<List<String>> objects(MonitoredSession<?> link, String what) {
        return link.send(MySqlSchema.EXISTING).map(Reply::texts).onErrorMap(e -> errors.own(what, Stage.OPEN, e));
    }

    /** Several instances start at once, so another one can have run the same DDL since the catalogue was read. */
    private Mono<Void> run(MonitoredSession<?> link, List<String> statements) {
        return Flux.fromIterable(statements)
                .concatMap(sql -> link.send(sql).onErrorComplete(errors::isAlreadyDone))
                .then();
    }

    private static Mono<List<String>> texts(MonitoredSession<?> link, FenceCall call) {
        return link.send(call).map(Reply::texts);
    }
}
