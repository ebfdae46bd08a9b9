package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.util.ReferenceCounted;
import io.r2dbc.spi.Batch;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.IsolationLevel;
import io.r2dbc.spi.Parameters;
import io.r2dbc.spi.R2dbcException;
import io.r2dbc.spi.R2dbcType;
import io.r2dbc.spi.Result;
import io.r2dbc.spi.Statement;
import io.reactivelock.LeaseLostException;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.r2dbc.internal.CheckedConnections;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Schedulers;

/** On a leased connection, the guard's steps depend neither on the subscriber's demand nor on its thread. (E23) */
abstract class LeasedResultsContract<D extends GuardDatabase> extends GuardContract<D> {
    private static final String ADD = "UPDATE # SET n = n + 1 WHERE id = 1";
    private static final String INSERT = "INSERT INTO # (id, n) VALUES ($1, 0)";
    private static final String WIDE_ROWS = "SELECT id, repeat('x', 300000) FROM # FOR UPDATE";

    final String table = "item_" + UUID.randomUUID().toString().replace("-", "");

    private final R2dbcSubject subject = (R2dbcSubject) opened(database, database.host(), database.port(), 2, Map.of());
    private final CheckedConnections checked = new CheckedConnections(subject.pool(), context -> null);
    final ForgetfulBackend backend = new ForgetfulBackend(true);
    final LockClient locks = LockClient.create(backend);
    final LockRequest request =
            LockRequest.of(resource).leaseTime(Duration.ofHours(1)).renewalInterval(Duration.ofMillis(50));

    private int baseRows = 1;

    interface Program extends Function<Connection, Publisher<?>> {}

    LeasedResultsContract(GuardPair<D> pair) {
        super(pair);
    }

    @BeforeEach
    void createTheTable() {
        database.execute("CREATE TABLE " + table + " (id INT PRIMARY KEY, n INT, k SERIAL)");
        database.execute("INSERT INTO " + table + " (id, n) VALUES (1, 0)");
    }

    @AfterEach
    void closeTheClient() {
        await(locks.close());
    }

    @Test
    void showsEachCountAfterItsCommitToAReaderOnAnotherThread() {
        List<Object> stored = leased(connection -> Flux.from(inserts(connection, 2, 3, 4))
                .publishOn(Schedulers.boundedElastic())
                .concatMap(Result::getRowsUpdated)
                .index((index, count) -> index + 2)
                .publishOn(Schedulers.boundedElastic())
                .map(id -> number("SELECT count(*) FROM # WHERE id = " + id)));

        assertThat(stored).containsExactly(1L, 1L, 1L);
    }

    @Test
    void commitsAWriteThatIsReadOnlyAfterItsConnectionHasClosed() {
        List<Object> results =
                leased(connection -> statement(connection, INSERT).bind(0, 2).execute());

        assertThat(rows()).isEqualTo(2);
        assertThat(await(Mono.from(((Result) results.get(0)).getRowsUpdated()))).isOne();
    }

    @Test
    void reportsTheCountOfATransactionThatIsReadAfterItsCommit() {
        Program late = connection -> Mono.from(connection.beginTransaction())
                .then(Flux.from(statement(connection, ADD).execute()).single())
                .delayUntil(result -> connection.commitTransaction())
                .flatMapMany(Result::getRowsUpdated);

        assertThat(sameAsBare(late)).containsExactly(1L);
    }

    @Test
    void runsAStatementForEachBinding() {
        assertThat(sameAsBare(connection -> Flux.from(inserts(connection, 2, 3, 4))
                        .concatMap(Result::getRowsUpdated)
                        .concatMap(count -> counts(connection, ADD))))
                .hasSize(3);
    }

    @Test
    void runsAStatementForEachTextOfABatch() {
        assertThat(sameAsBare(connection -> Flux.from(batch(connection, 2, 3, 4))
                        .concatMap(Result::getRowsUpdated)
                        .concatMap(count -> counts(connection, ADD))))
                .hasSize(3);
    }

    @Test
    void runsAStatementForEachRowOfALockingQuery() {
        fill(300);

        assertThat(leased(connection -> values(connection, "SELECT id FROM # FOR UPDATE")
                        .concatMap(id -> id.equals("1") ? counts(connection, ADD) : Mono.just(0L))))
                .hasSize(300);
    }

    @Test
    void commitsForEachRowOfAQuery() {
        fill(5);

        assertThat(sameAsBare(connection -> Mono.from(connection.beginTransaction())
                        .thenMany(values(connection, "SELECT id FROM # ORDER BY id"))
                        .concatMap(id -> counts(connection, ADD)
                                .concatWith(Mono.defer(() -> Mono.from(connection.commitTransaction()))
                                        .then(Mono.empty())))))
                .hasSize(5);
    }

    @Test
    void runsARequestThatIsQueuedBehindACommit() {
        assertThat(sameAsBare(connection -> Flux.<Object>concat(
                        connection.beginTransaction(),
                        counts(connection, ADD),
                        Flux.<Object>mergeSequential(
                                Flux.defer(connection::commitTransaction),
                                counts(connection, ADD),
                                values(connection, "SELECT n FROM #")))))
                .containsExactly(1L, 1L, "2");
    }

    @Test
    void runsAQueryThatIsQueuedBehindARollback() {
        assertThat(sameAsBare(connection -> Flux.<Object>concat(
                        connection.beginTransaction(),
                        counts(connection, ADD),
                        Flux.<Object>mergeSequential(
                                Flux.defer(connection::rollbackTransaction), values(connection, "SELECT n FROM #")))))
                .containsExactly(1L, "0");
    }

    @Test
    void sendsNoBindingAfterACancel() {
        leased(connection -> Flux.from(
                        inserts(connection, IntStream.range(2, 50).toArray()))
                .concatMap(Result::getRowsUpdated)
                .take(2));

        assertThat(rows()).isEqualTo(3);
    }

    @Test
    void endsAtAFailedBindingIfItsReaderFails() {
        assertThat(sameAsBare(
                        connection -> Flux.from(inserts(connection, 2, 1, 3)).concatMap(Result::getRowsUpdated)))
                .containsExactly(1L, "R2dbcException");
        assertThat(rows()).isEqualTo(2);
    }

    @Test
    void goesOnAfterAFailedBindingOrTextIfTheDriverDoes() {
        assertThat(sameAsBare(connection -> segments(inserts(connection, 2, 1, 3))))
                .containsAnyOf("message", "R2dbcException");
        assertThat(sameAsBare(connection -> segments(batch(connection, 2, 1, 3))))
                .contains("message");
    }

    @Test
    void returnsTheGeneratedKeyOfEachBinding() {
        List<Object> keys = leased(connection -> Flux.from(statement(connection, INSERT)
                        .bind(0, 2)
                        .add()
                        .bind(0, 3)
                        .returnGeneratedValues("k")
                        .execute())
                .publishOn(Schedulers.parallel())
                .concatMap(result -> result.map(row -> row.get("k", Long.class))));

        assertThat(keys)
                .containsExactly(number("SELECT k FROM # WHERE id = 2"), number("SELECT k FROM # WHERE id = 3"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "INSERT INTO # (id, n) VALUES (2, 0)",
                "INSERT INTO # (id, n) VALUES (2, 0), (3, 0)",
                "INSERT INTO # (id, n) VALUES (1, 0)",
                "INSERT INTO # (id, n) SELECT 2, 0 FROM # WHERE id = 0"
            })
    void countsAndMapsAWriteWithGeneratedValuesLikeTheDriver(String sql) {
        Function<Connection, Flux<Result>> results = connection ->
                Flux.from(statement(connection, sql).returnGeneratedValues("k").execute());

        sameAsBare(connection -> results.apply(connection).concatMap(Result::getRowsUpdated));
        sameAsBare(connection -> results.apply(connection).concatMap(result -> result.map(row -> "a row")));
    }

    @Test
    void filtersAResultLikeTheDriver() {
        fill(3);
        Function<Connection, Flux<Result>> results = connection -> Flux.from(
                statement(connection, "SELECT id FROM # ORDER BY id FOR UPDATE").execute());

        assertThat(sameAsBare(connection -> results.apply(connection)
                        .concatMap(result -> result.filter(segment -> !(segment instanceof Result.RowSegment row)
                                        || !"2".equals(String.valueOf(row.row().get(0))))
                                .map((row, columns) -> row.get(0, Integer.class)))))
                .containsExactly(1, 3);
        sameAsBare(connection -> results.apply(connection).concatMap(Result::getRowsUpdated));
        sameAsBare(connection -> segments(results.apply(connection)));
    }

    /** The query locks its rows until the commit, so the commit cannot have preceded a failed attempt to lock one. */
    @Test
    void streamsALongQueryAheadOfItsCommit() {
        fill(2_000);

        List<Object> ids = leased(connection -> values(connection, "SELECT id FROM # ORDER BY id FOR UPDATE")
                .publishOn(Schedulers.boundedElastic(), 1)
                .doOnNext(id -> {
                    if (id.equals("1")) {
                        GuardSession other = connect(guard);
                        failure(other.run("SELECT id FROM " + table + " WHERE id = 1 FOR UPDATE NOWAIT"));
                    }
                }));

        assertThat(ids).hasSize(2_000).startsWith("1").endsWith("2000");
    }

    @Test
    void streamsAFewWideRowsAheadOfTheirCommit() {
        fill(50);
        Connection plain = ((R2dbcSubject.R2dbcSession) connect(subject)).connection();

        List<Boolean> isCommitted = await(subject.guard()
                .withLock(
                        locks,
                        request,
                        lease -> checked.create(Mono.just(plain))
                                .flatMapMany(connection -> values(connection, WIDE_ROWS))
                                .map(id -> plain.isAutoCommit())
                                .collectList()));

        assertThat(isCommitted).hasSize(50).startsWith(false).endsWith(true);
    }

    @Test
    void runsAStatementForEachWideRow() {
        fill(50);

        assertThat(sameAsBare(connection -> values(connection, WIDE_ROWS).concatMap(id -> counts(connection, ADD))))
                .hasSize(50);
    }

    @ParameterizedTest
    @ValueSource(ints = {5, 2_000})
    void freesTheRowsOfAReaderThatCancels(int rows) {
        fill(rows);
        List<ReferenceCounted> seen = new CopyOnWriteArrayList<>();

        List<Object> after = leased(connection -> Flux.from(
                        statement(connection, "SELECT id FROM # FOR UPDATE").execute())
                .concatMap(result -> result.flatMap(segment -> Mono.just(seen.add((ReferenceCounted) segment))))
                .take(3)
                .thenMany(counts(connection, ADD)));

        assertThat(after).containsExactly(1L);
        assertThat(seen).hasSize(3).allMatch(segment -> segment.refCnt() == 0);
    }

    @Test
    void failsAStaleWriteEvenIfNobodyReadsItsResult() {
        Mono<?> call = underLock(connection -> guard.advance(resource, Database.token(1_000))
                .thenMany(statement(connection, ADD).execute())
                .then());

        assertThat(failure(call)).isInstanceOf(StaleTokenException.class);
        assertThat(number("SELECT n FROM #")).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void beginsNoCommitAfterItHasReportedALostLease(boolean isInTransaction) {
        GuardSession blocker = begin(READ_COMMITTED);
        await(blocker.run("UPDATE " + table + " SET n = 0"));
        Sinks.Empty<Void> closed = Sinks.empty();
        Program write = connection -> isInTransaction
                ? Mono.from(connection.beginTransaction())
                        .thenMany(
                                Flux.<Object>merge(counts(connection, ADD), Flux.defer(connection::commitTransaction)))
                : counts(connection, ADD);
        Mono<?> call = start(untilClosed(write, closed));
        database.awaitBlocked("UPDATE " + table, 1);

        backend.held.clear();
        assertThat(failure(call)).isInstanceOf(LeaseLostException.class);
        await(blocker.commit());

        await(closed.asMono());
        assertThat(number("SELECT n FROM #")).isZero();
    }

    @Test
    void continuesATransactionThatHasBegunBeforeTheLoan() {
        Connection bare = ((R2dbcSubject.R2dbcSession) connect(subject)).connection();
        await(Mono.from(bare.beginTransaction()));

        await(subject.guard()
                .withLock(
                        locks,
                        request,
                        lease -> checked.create(Mono.just(bare))
                                .flatMap(connection -> counts(connection, ADD)
                                        .then(Mono.defer(() -> Mono.from(connection.commitTransaction()))))));

        assertThat(number("SELECT n FROM #")).isOne();
        assertThat(bare.isAutoCommit()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void commitsNoEarlierWriteAtASecondBegin(boolean isManual) {
        Connection bare = ((R2dbcSubject.R2dbcSession) connect(subject)).connection();
        await(Mono.from(isManual ? bare.setAutoCommit(false) : bare.beginTransaction()));
        await(counts(bare, ADD).then());

        await(subject.guard()
                .withLock(
                        locks,
                        request,
                        lease -> Mono.usingWhen(
                                checked.create(Mono.just(bare)),
                                connection -> Mono.from(connection.beginTransaction()),
                                Connection::close)));

        assertThat(number("SELECT n FROM #")).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void commitsNoEarlierWriteOfAStaleHolderAtATextBeginAfterAMode(boolean isManual) {
        Connection bare = ((R2dbcSubject.R2dbcSession) connect(subject)).connection();
        await(Mono.from(isManual ? bare.setAutoCommit(false) : bare.beginTransaction()));
        await(counts(bare, ADD).then());

        Function<Connection, Mono<Void>> work = connection -> guard.advance(resource, Database.token(1_000))
                .then(Mono.from(connection.setTransactionIsolationLevel(IsolationLevel.READ_COMMITTED)))
                .thenMany(Flux.defer(() -> counts(connection, "START TRANSACTION")))
                .then(Mono.defer(() -> Mono.from(connection.commitTransaction())));
        Throwable refusal = failure(subject.guard()
                .withLock(
                        locks,
                        request,
                        lease -> Mono.usingWhen(checked.create(Mono.just(bare)), work, Connection::close)));

        assertThat(refusal).isInstanceOf(StaleTokenException.class);
        assertThat(number("SELECT n FROM #")).isZero();
    }

    /** Runs a program without a lease and under one, and returns what both have emitted. */
    final List<Object> sameAsBare(Program program) {
        reset();
        List<Object> bare = signals(Mono.usingWhen(subject.pool().create(), all(program), Connection::close));
        long stored = checksum();
        reset();

        assertThat(signals(onLeased(all(program)))).isEqualTo(bare);
        assertThat(checksum()).isEqualTo(stored);
        return bare;
    }

    /** Runs a program under a lease, and signals the close of its connection, which can follow a lost lease. */
    final Mono<Void> untilClosed(Program program, Sinks.Empty<Void> closed) {
        return subject.guard()
                .withLock(
                        locks,
                        request,
                        lease -> Flux.usingWhen(
                                        checked.create(subject.pool().create()),
                                        program,
                                        connection ->
                                                Mono.from(connection.close()).doOnTerminate(closed::tryEmitEmpty))
                                .then());
    }

    private void reset() {
        database.execute("DELETE FROM " + table + " WHERE id > " + baseRows);
        database.execute("UPDATE " + table + " SET n = 0");
    }

    final List<Object> leased(Program program) {
        return signals(underLock(program));
    }

    private Mono<List<Object>> underLock(Program program) {
        return onLeased(
                connection -> Flux.<Object>from(program.apply(connection)).collectList());
    }

    private Mono<List<Object>> onLeased(Function<Connection, Mono<List<Object>>> work) {
        return subject.guard()
                .withLock(
                        locks,
                        request,
                        lease -> Mono.usingWhen(checked.create(subject.pool().create()), work, Connection::close));
    }

    /** The last query waits for whatever the driver still has to send. */
    private Function<Connection, Mono<List<Object>>> all(Program program) {
        return connection -> Flux.<Object>from(program.apply(connection))
                .onErrorReturn(R2dbcException.class, "R2dbcException")
                .collectList()
                .delayUntil(signals -> values(connection, "SELECT 1"));
    }

    private static List<Object> signals(Mono<List<Object>> call) {
        return Objects.requireNonNull(call.block(PATIENCE));
    }

    final Statement statement(Connection connection, String sql) {
        return connection.createStatement(database.sql(sql).replace("#", table));
    }

    private Publisher<? extends Result> inserts(Connection connection, int... ids) {
        Statement insert = statement(connection, INSERT).bind(0, ids[0]);
        IntStream.of(ids).skip(1).forEach(id -> insert.add().bind(0, id));
        return insert.execute();
    }

    final Publisher<? extends Result> batch(Connection connection, int... ids) {
        Batch batch = connection.createBatch();
        IntStream.of(ids).forEach(id -> batch.add("INSERT INTO " + table + " (id, n) VALUES (" + id + ", 0)"));
        return batch.execute();
    }

    final Flux<Long> counts(Connection connection, String sql) {
        return Flux.defer(() -> statement(connection, sql).execute()).concatMap(Result::getRowsUpdated);
    }

    private Flux<String> values(Connection connection, String sql) {
        return Flux.defer(() -> statement(connection, sql).execute())
                .concatMap(result -> result.map(row -> String.valueOf(row.get(0))));
    }

    private static Flux<String> segments(Publisher<? extends Result> results) {
        return Flux.from(results)
                .concatMap(result -> result.flatMap(segment -> Mono.just(
                        segment instanceof Result.UpdateCount count
                                ? "count " + count.value()
                                : segment instanceof Result.Message ? "message" : "row")));
    }

    private void fill(int rows) {
        database.execute("INSERT INTO " + table + " (id, n) VALUES "
                + IntStream.rangeClosed(2, rows)
                        .mapToObj(id -> "(" + id + ", 0)")
                        .collect(Collectors.joining(",")));
        baseRows = rows;
    }

    private long number(String sql) {
        return database.number(sql.replace("#", table));
    }

    final long rows() {
        return number("SELECT count(*) FROM #");
    }

    private long checksum() {
        return number("SELECT CAST(sum(id * 1000 + n) AS " + (database instanceof Database ? "bigint" : "SIGNED")
                + ") FROM #");
    }

    /** Adds the tests of r2dbc-postgresql. */
    abstract static class OnPostgres extends LeasedResultsContract<Database> {
        OnPostgres(GuardPair<Database> pair) {
            super(pair);
        }

        /** Only the check of a shared lease follows the work. MySQL sends it in one call with the commit. */
        @Test
        void beginsNoCommitOfAGuardedWriteWhoseLastCheckOutlastsTheLease() {
            TcpProxy proxy = proxy();
            R2dbcSubject distant = (R2dbcSubject) behind(proxy, 1);
            CheckedConnections fenced = new CheckedConnections(distant.pool(), context -> null);
            Sinks.One<Long> beforeCheck = Sinks.one();
            String other = Database.resource();
            await(guard.advance(other, first));
            Mono<Void> write = distant.write(
                    other,
                    first,
                    session -> insert(session).doOnSuccess(inserted -> {
                        proxy.holdReplies();
                        beforeCheck.tryEmitValue(proxy.replyBytes());
                    }));
            LockClient semaphores = LockClient.create(InMemoryLockBackend.create());
            Mono<?> call = start(distant.guard()
                    .withLock(
                            semaphores,
                            FencedPool.request(Database.resource()).permits(1, 2),
                            permit -> distant.guard().withLock(locks, request, lease -> write)));
            await(Mono.firstWithSignal(beforeCheck.asMono().flatMap(bytes -> proxy.whenReplyBytes(bytes + 1)), call));

            backend.held.clear();
            assertThat(failure(call)).isInstanceOf(LeaseLostException.class);
            proxy.releaseReplies();

            // The pool has one connection, so this loan follows the end of the write.
            await(fenced.create(distant.pool().create()).flatMap(connection -> Mono.from(connection.close())));
            assertThat(written()).isZero();
            await(semaphores.close());
        }

        @Test
        void repeatsAPreparedStatementWhoseTableHasChanged() {
            String insert = "INSERT INTO # (id, n) VALUES ($1, 0) RETURNING *";

            List<Object> columns = leased(connection -> Flux.just(2, 3)
                    .concatMap(id -> Flux.from(
                                    statement(connection, insert).bind(0, id).execute())
                            .concatMap(result -> result.map(
                                    (row, about) -> about.getColumnMetadatas().size()))
                            .delayUntil(size -> blocking(
                                    () -> database.execute("ALTER TABLE " + table + " ADD c" + id + " int")))));

            assertThat(columns).containsExactly(3, 4);
            assertThat(rows()).isEqualTo(3);
        }

        @Test
        void acceptsAsManyConcurrentStatementsAsTheDriver() {
            assertThat(sameAsBare(connection -> Mono.from(connection.beginTransaction())
                            .thenMany(Flux.range(0, 300).flatMap(each -> counts(connection, ADD)))
                            .count()
                            .delayUntil(count -> connection.commitTransaction())))
                    .containsExactly(300L);
        }

        @Test
        void readsALongResultAfterSingle() {
            assertThat(sameAsBare(
                            connection -> insertsThroughFunction(connection).count()))
                    .containsExactly(999L);
            assertThat(rows()).isEqualTo(1_000);
        }

        @Test
        void reportsAFailedCommitToTheReaderOfASingleResult() {
            database.execute("ALTER TABLE " + table + " ADD UNIQUE (n) DEFERRABLE INITIALLY DEFERRED");

            assertThat(sameAsBare(
                            connection -> insertsThroughFunction(connection).count()))
                    .containsExactly("R2dbcException");
        }

        @Test
        void doesNotCommitASingleResultAfterALostLease() { // B7
            Sinks.Empty<Void> reading = Sinks.empty();
            Sinks.Empty<Void> closed = Sinks.empty();
            Mono<?> call = start(untilClosed(
                    connection -> insertsThroughFunction(connection)
                            .doOnNext(row -> reading.tryEmitEmpty())
                            .concatMap(row -> Mono.never()),
                    closed));
            await(reading.asMono());

            super.backend.held.clear();

            assertThat(failure(call)).isInstanceOf(LeaseLostException.class);
            await(closed.asMono());
            assertThat(rows()).isOne();
        }

        /** Reads the rows only after the publisher of the results has completed. */
        private Flux<String> insertsThroughFunction(Connection connection) {
            Statement query = statement(connection, "SELECT add_#(id) FROM generate_series(2, $1) id")
                    .bind(0, 1_000);
            return counts(
                            connection,
                            "CREATE OR REPLACE FUNCTION add_#(next int) RETURNS int LANGUAGE sql"
                                    + " AS 'INSERT INTO # (id, n) VALUES (next, 0) RETURNING id'")
                    .then(Flux.from(query.execute()).single())
                    .flatMapMany(result -> result.map(row -> "a row"));
        }

        @Test
        void keepsTheBindingsForTheNextExecution() {
            assertThat(sameAsBare(connection -> {
                        Statement add = statement(connection, "UPDATE # SET n = n + $1")
                                .bind(0, 1)
                                .add()
                                .bind(0, 10);
                        return Flux.just(20, 30, 40)
                                .concatMap(last ->
                                        Flux.from(add.bind(0, last).execute()).concatMap(Result::getRowsUpdated));
                    }))
                    .hasSize(6);
        }

        @Test
        void holdsBackAllRowsOfAWriteWhoseCommitFails() {
            database.execute("ALTER TABLE " + table + " ADD UNIQUE (n) DEFERRABLE INITIALLY DEFERRED");
            String insert = "INSERT INTO # (id, n) SELECT generate_series(2, 1000), 0 RETURNING id";

            assertThat(leased(connection -> Flux.from(
                                    statement(connection, insert).execute())
                            .<Object>concatMap(result -> result.map(row -> "a row"))
                            .onErrorReturn(R2dbcException.class, "refused")))
                    .containsExactly("refused");
        }
    }

    /** Adds the tests of r2dbc-mariadb, which sends the texts of a batch one by one. */
    abstract static class WithMariaDbDriver extends LeasedResultsContract<MySqlGuardDatabase> {
        WithMariaDbDriver(GuardPair<MySqlGuardDatabase> pair) {
            super(pair);
        }

        @Test
        void sendsNoTextOfABatchAfterACancel() {
            assertThat(sameAsBare(connection -> Flux.from(
                                    batch(connection, IntStream.range(2, 50).toArray()))
                            .concatMap(Result::getRowsUpdated)
                            .take(2)))
                    .hasSize(2);
            assertThat(rows()).isEqualTo(3);
        }

        @Test
        void commitsNothingAtATextThatTurnsAutoCommitOnInATransaction() {
            assertThat(sameAsBare(connection -> Flux.<Object>concat(
                            connection.beginTransaction(),
                            counts(connection, ADD),
                            counts(connection, "SET autocommit = 1"),
                            Flux.defer(connection::rollbackTransaction))))
                    .containsExactly(1L, 0L);
        }

        @Test
        void mapsOutParametersAsARow() {
            database.execute("CREATE PROCEDURE " + table + "(OUT answer INT) SET answer = 42");

            assertThat(sameAsBare(connection -> Flux.from(statement(connection, "CALL #($1)")
                                    .bind(0, Parameters.out(R2dbcType.INTEGER))
                                    .execute())
                            .concatMap(result -> result.map((row, columns) ->
                                    columns.getColumnMetadata(0).getName() + row.get(0)))))
                    .containsExactly("answer42");
        }
    }
}
