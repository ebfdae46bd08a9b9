package io.reactivelock.generated.connections;

import static io.reactivelock.generated.connections.R2dbcSide.segments;
import static io.reactivelock.generated.connections.Topic.BATCHES;
import static io.reactivelock.generated.connections.Topic.CURSORS;
import static io.reactivelock.generated.connections.Topic.ISOLATION;
import static io.reactivelock.generated.connections.Topic.LARGE_OBJECTS;
import static io.reactivelock.generated.connections.Topic.METADATA;
import static io.reactivelock.generated.connections.Topic.MODES;
import static io.reactivelock.generated.connections.Topic.READS;
import static io.reactivelock.generated.connections.Topic.SAVEPOINTS;
import static io.reactivelock.generated.connections.Topic.STATEMENTS;
import static io.reactivelock.generated.connections.Topic.TRANSACTIONS;
import static io.reactivelock.generated.connections.Topic.UNWRAPPED;
import static io.reactivelock.generated.connections.Topic.WRITES;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.Unpooled;
import io.r2dbc.postgresql.api.PostgresqlConnection;
import io.r2dbc.spi.Blob;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.IsolationLevel;
import io.r2dbc.spi.Option;
import io.r2dbc.spi.Result;
import io.r2dbc.spi.Statement;
import io.r2dbc.spi.TransactionDefinition;
import io.r2dbc.spi.ValidationDepth;
import io.reactivelock.generated.connections.Call.Action;
import io.reactivelock.generated.connections.Call.Trait;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The vocabulary of R2DBC. */
final class R2dbcCalls {
    static final String UPDATE = "UPDATE item_# SET n = n + 1 WHERE id = 1";
    private static final String DUPLICATE = "INSERT INTO item_# VALUES (1, 1)";
    static final String SELECT = "SELECT n FROM item_# ORDER BY id";

    private final List<Call<R2dbcSide>> calls = new ArrayList<>();
    private final boolean isPostgres;

    private R2dbcCalls(Tables tables) {
        this.isPostgres = tables.pair().isPostgres();
        for (Text text : Text.all(tables)) {
            Call<R2dbcSide> call = text.sentBy("execute", (side, sql) -> side.send(execute(side, sql)));
            calls.addAll(tables.rival().variants(call));
        }
    }

    static Vocabulary<R2dbcSide> vocabulary(Tables tables) {
        R2dbcCalls all = new R2dbcCalls(tables);
        all.addTransactions();
        all.addSettings();
        all.addStatements();
        all.addBatches();
        all.addCursors();
        all.addLargeObjects();
        all.addUnwrapped();
        all.calls.addAll(R2dbcChains.all(tables));
        return new Vocabulary<>(all.calls, R2dbcSetup.of(tables.pair()), false);
    }

    /** A definition with one attribute. */
    private record Definition(Option<?> option, Object value) implements TransactionDefinition {
        @Override
        public <T> T getAttribute(Option<T> asked) {
            return asked.equals(option) ? asked.cast(value) : null;
        }
    }

    private void add(Topic topic, String name, Action<R2dbcSide> action, Trait... traits) {
        calls.add(Call.of(topic, name, action, traits));
    }

    private void addMethod(Topic topic, String name, Function<Connection, Publisher<?>> method, Trait... traits) {
        add(topic, name, side -> side.call(method), traits);
    }

    private void addRequest(Topic topic, String name, Function<R2dbcSide, Publisher<?>> request) {
        add(topic, name, side -> side.send(request.apply(side)));
    }

    static Flux<Object> execute(R2dbcSide side, String template) {
        return segments(side.statement(template).execute());
    }

    private Statement withParameter(R2dbcSide side, String template) {
        return side.statement(isPostgres ? template.replace("?", "$1") : template);
    }

    private void addTransactions() {
        addMethod(TRANSACTIONS, "beginTransaction()", Connection::beginTransaction, Trait.BEGINS, Trait.OPENS);
        addMethod(TRANSACTIONS, "commitTransaction()", Connection::commitTransaction, Trait.COMMITS);
        addMethod(TRANSACTIONS, "rollbackTransaction()", Connection::rollbackTransaction);
        addMethod(TRANSACTIONS, "setAutoCommit(false)", c -> c.setAutoCommit(false), Trait.MANUAL, Trait.BEGINS);
        addMethod(TRANSACTIONS, "setAutoCommit(true)", c -> c.setAutoCommit(true), Trait.AUTOMATIC, Trait.COMMITS);
        add(TRANSACTIONS, "isAutoCommit()", s -> s.see(s.isAutoCommit()));
        Call<R2dbcSide> savepoint =
                Call.of(SAVEPOINTS, "createSavepoint()", s -> s.call(c -> c.createSavepoint("written")), Trait.OPENS);
        calls.add(isPostgres ? savepoint : savepoint.meeting(Accepted.AUTO_COMMIT_AFTER_BEGIN));
        addMethod(SAVEPOINTS, "rollbackTransactionToSavepoint()", c -> c.rollbackTransactionToSavepoint("written"));
        addMethod(SAVEPOINTS, "releaseSavepoint()", c -> c.releaseSavepoint("written"));
        add(
                SAVEPOINTS,
                "build begin, update and savepoint at once, run them, and commit",
                s -> s.call(c -> Flux.concat(
                        c.beginTransaction(),
                        execute(s, UPDATE),
                        c.createSavepoint("written"),
                        Flux.defer(c::commitTransaction))));
    }

    private void addSettings() {
        addBegin(MODES, TransactionDefinition.READ_ONLY, true);
        addBegin(MODES, TransactionDefinition.READ_ONLY, false);
        for (IsolationLevel level : List.of(IsolationLevel.READ_COMMITTED, IsolationLevel.REPEATABLE_READ)) {
            addBegin(ISOLATION, TransactionDefinition.ISOLATION_LEVEL, level);
            Call<R2dbcSide> set = Call.of(
                    ISOLATION,
                    "setTransactionIsolationLevel(" + level.asSql() + ")",
                    side -> side.call(c -> c.setTransactionIsolationLevel(level)),
                    Trait.SESSION_MODE);
            calls.add(isPostgres ? set : set.meeting(Accepted.PENDING_MODE));
        }
        // at this level, InnoDB locks each row that it reads
        Trait[] serializable = isPostgres ? new Trait[0] : new Trait[] {Trait.ALONE};
        addBegin(ISOLATION, TransactionDefinition.ISOLATION_LEVEL, IsolationLevel.SERIALIZABLE, serializable);
        addMethod(ISOLATION, "getTransactionIsolationLevel()", c -> Mono.just(c.getTransactionIsolationLevel()));
        addMethod(METADATA, "getMetadata()", c -> Mono.just(c.getMetadata().getDatabaseVersion()));
        addMethod(METADATA, "validate(LOCAL)", c -> c.validate(ValidationDepth.LOCAL));
        addMethod(METADATA, "validate(REMOTE)", c -> c.validate(ValidationDepth.REMOTE));
        addRequest(
                METADATA,
                "describe the columns of a query",
                s -> Flux.from(s.statement(SELECT).execute())
                        .concatMapDelayError(result -> result.map(
                                (row, columns) -> columns.getColumnMetadata(0).getName()
                                        + columns.getColumnMetadata(0).getType().getName())));
    }

    private void addBegin(Topic topic, Option<?> option, Object value, Trait... traits) {
        String name = value instanceof IsolationLevel level ? level.asSql() : option.name() + " " + value;
        Call<R2dbcSide> begin = Call.of(
                topic,
                "beginTransaction(" + name + ")",
                side -> side.call(c -> c.beginTransaction(new Definition(option, value))),
                Stream.concat(Stream.of(traits), Stream.of(Trait.OPENS))
                        .distinct()
                        .toArray(Trait[]::new));
        calls.add(isPostgres ? begin : begin.meeting(Accepted.PENDING_MODE));
    }

    private void addStatements() {
        addRequest(
                WRITES,
                "getRowsUpdated() of a bound update",
                s -> Flux.from(withParameter(s, "UPDATE item_# SET n = n + ?")
                                .bind(0, 100)
                                .execute())
                        .concatMapDelayError(Result::getRowsUpdated));
        addRequest(
                WRITES,
                "getRowsUpdated() of a duplicate",
                s -> Flux.from(s.statement(DUPLICATE).execute()).concatMapDelayError(Result::getRowsUpdated));
        addRequest(
                READS,
                "map() of a bound query",
                s -> Flux.from(withParameter(s, "SELECT n FROM item_# WHERE id = ?")
                                .bind(0, 1)
                                .execute())
                        .concatMapDelayError(result -> result.map((row, columns) -> R2dbcSide.describe(row))));
        addRequest(
                STATEMENTS,
                "returnGeneratedValues()",
                s -> segments(s.statement("INSERT INTO item_# VALUES (9, 9)")
                        .returnGeneratedValues("id")
                        .execute()));
        addRequest(
                STATEMENTS,
                "bind a parameter that does not exist",
                s -> segments(
                        withParameter(s, "UPDATE item_# SET n = ?").bind(1, 1).execute()));
        addRequest(
                STATEMENTS,
                "start an update and a query at once",
                s -> Flux.mergeSequential(execute(s, UPDATE), execute(s, SELECT)));
        add(
                STATEMENTS,
                "start a duplicate and an update at once",
                s -> s.send(Flux.mergeSequential(execute(s, DUPLICATE), execute(s, UPDATE))),
                Trait.SEVERAL);
        addRequest(
                STATEMENTS,
                "query as soon as a duplicate fails",
                s -> Flux.from(s.statement(DUPLICATE).execute())
                        .<Object>concatMap(Result::getRowsUpdated)
                        .onErrorResume(e -> execute(s, SELECT)));
        add(STATEMENTS, "build an update for later", s -> s.built = execute(s, UPDATE));
        add(STATEMENTS, "subscribe to the update that was built", s -> {
            Publisher<?> built = s.built;
            s.built = Mono.empty();
            s.send(built);
        });
    }

    private void addBatches() {
        for (List<Integer> ids : List.of(List.of(11, 12, 13), List.of(14, 1, 15))) {
            addRequest(BATCHES, "insert with the bindings " + ids, s -> {
                Statement insert =
                        withParameter(s, "INSERT INTO item_# VALUES (?, 0)").bind(0, ids.get(0));
                ids.subList(1, ids.size()).forEach(id -> insert.add().bind(0, id));
                return segments(insert.execute());
            });
        }
        for (String middle : List.of("DELETE FROM item_# WHERE id = 5", DUPLICATE, "SELEC", SELECT)) {
            addBatch(UPDATE, middle, UPDATE);
        }
        addBatch(UPDATE, "COMMIT");
    }

    private void addBatch(String... texts) {
        addRequest(
                BATCHES,
                "batch " + List.of(texts),
                s -> segments(s.batch(List.of(texts)).execute()));
    }

    private void addCursors() {
        for (String query : List.of(SELECT, "SELECT abs(n) FROM item_# ORDER BY id", SELECT + " FOR UPDATE")) {
            add(CURSORS, "open cursor " + query, s -> s.openCursor(query));
        }
        add(CURSORS, "read a row of the cursor", s -> s.readCursor(1));
        add(CURSORS, "read the rest of the cursor", s -> s.readCursor(Integer.MAX_VALUE));
        add(CURSORS, "cancel the cursor", R2dbcSide::cancelCursor);
        addRequest(
                CURSORS,
                "stream " + Tables.FAILS_LATE,
                s -> segments(s.statement(Tables.FAILS_LATE).fetchSize(2).execute()));
        addRequest(
                CURSORS,
                "update for each row of a query",
                s -> execute(s, SELECT).concatMap(row -> execute(s, UPDATE)));
        if (isPostgres) {
            String returning = "UPDATE item_# SET n = n + 1 RETURNING 1";
            addRequest(
                    CURSORS,
                    "stream " + returning,
                    s -> segments(s.statement(returning).fetchSize(2).execute()));
        }
    }

    /** R2DBC maps a Blob to PostgreSQL's bytea, so the function below moves it into the large object. */
    private void addLargeObjects() {
        String write = isPostgres ? "SELECT lo_put(body, 0, ?) FROM document_#" : "UPDATE document_# SET body = ?";
        String read = "SELECT " + (isPostgres ? "lo_get(body)" : "body") + " FROM document_#";
        addRequest(
                LARGE_OBJECTS,
                "bind a Blob",
                s -> segments(withParameter(s, write)
                        .bind(0, Blob.from(Mono.fromSupplier(() -> ByteBuffer.wrap("new".getBytes(UTF_8)))))
                        .execute()));
        addRequest(
                LARGE_OBJECTS,
                "stream a Blob",
                s -> Flux.from(s.statement(read).execute())
                        .concatMapDelayError(result -> result.map(row -> row.get(0, Blob.class)))
                        .concatMap(Blob::stream)
                        .map(UTF_8::decode));
    }

    private void addUnwrapped() {
        add(UNWRAPPED, "unwrap()", R2dbcSide::unwrapped);
        addUnchecked(
                "execute an update on the unwrapped connection",
                s -> s.call(c ->
                        segments(s.unwrapped().createStatement(s.sql(UPDATE)).execute())));
        if (isPostgres) {
            addUnchecked("COPY FROM", s -> s.call(c -> copyIn(s)));
        }
    }

    /**
     * Tries a COPY without data first. If the server rejects the statement, the driver can release the data before it
     * has sent it, which closes the connection.
     */
    private static Mono<Long> copyIn(R2dbcSide side) {
        PostgresqlConnection connection = (PostgresqlConnection) side.unwrapped();
        String sql = side.sql("COPY item_# FROM STDIN (FORMAT csv)");
        return connection
                .copyIn(sql)
                .fromMany(Mono.empty())
                .build()
                .then(Mono.defer(
                        () -> connection.copyIn(sql, Mono.fromSupplier(() -> Unpooled.copiedBuffer("21,21\n", UTF_8)))))
                // the driver reports an error before the server is ready again
                .onErrorResume(e -> execute(side, "SELECT 1").then(Mono.error(e)));
    }

    private void addUnchecked(String name, Action<R2dbcSide> action) {
        calls.add(Call.of(UNWRAPPED, name, action).meeting(Accepted.UNWRAPPED_OBJECT));
    }
}
