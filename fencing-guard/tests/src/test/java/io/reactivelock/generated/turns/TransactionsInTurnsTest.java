package io.reactivelock.generated.turns;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.r2dbc.spi.IsolationLevel;
import io.r2dbc.spi.Result;
import io.reactivelock.Lease;
import io.reactivelock.LeaseLostException;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.HeldLock;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.generated.Pair;
import io.reactivelock.generated.Patience;
import io.reactivelock.generated.Server;
import io.reactivelock.generated.turns.Sale.Ending;
import io.reactivelock.generated.turns.Sale.Form;
import io.reactivelock.generated.turns.Sale.Step;
import io.reactivelock.pgguard.VertxFencingGuard;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.PostgresExtension;
import io.reactivelock.vertx.VertxLease;
import io.reactivelock.vertx.VertxLockClient;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

/** The rules for transactions in turns that the generated programs cannot judge. (A19, A20) */
@Tag("nightly")
class TransactionsInTurnsTest {
    private static final String OUTDATED = "its snapshot is older than the commit of an earlier nested call";

    @Nested
    class OnPostgres extends OnServer {
        @RegisterExtension
        static final PostgresExtension SERVER = new PostgresExtension();

        OnPostgres() {
            super(new Pair(Server.POSTGRESQL, "r2dbc-postgresql"));
        }
    }

    @Nested
    class OnMariaDb extends OnServer {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MARIADB);

        OnMariaDb() {
            super(new Pair(Server.MARIADB, "r2dbc-mariadb"));
        }
    }

    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    abstract static class OnServer {
        private final Pair pair;
        private Shop shop;
        private String item;
        private LockRequest request;

        OnServer(Pair pair) {
            this.pair = pair;
        }

        @BeforeAll
        void open() throws SQLException, IOException {
            shop = new Shop(pair);
        }

        @AfterAll
        void close() throws SQLException, IOException {
            shop.close();
        }

        @BeforeEach
        void addItem() {
            item = UUID.randomUUID().toString();
            request = LockRequest.of(item)
                    .leaseTime(Patience.LEASE)
                    .waitTime(Patience.LIMIT)
                    .reentrant();
            shop.database.execute("INSERT INTO sales VALUES ('" + item + "', 0, 0)");
        }

        private String read() {
            return "SELECT sold FROM sales WHERE item = '" + item + "'";
        }

        private String add() {
            return "UPDATE sales SET sold = sold + 1 WHERE item = '" + item + "'";
        }

        private static void execute(Connection connection, String sql) throws SQLException {
            try (Statement statement = connection.createStatement()) {
                statement.execute(sql);
            }
        }

        private void addInAutoCommit() {
            try (Connection connection = shop.jdbcGuard.dataSource().getConnection()) {
                execute(connection, add());
            } catch (SQLException e) {
                throw new IllegalStateException(e.getMessage(), e);
            }
        }

        /** Sends some statements in a transaction, lets another thread commit, and then sells in that transaction. */
        private void sellAfterAnotherTurn(int level, String... before) throws SQLException {
            shop.blocking.runWithLock(request, outer -> {
                try (Connection connection = shop.jdbcGuard.dataSource().getConnection()) {
                    connection.setTransactionIsolation(level);
                    connection.setAutoCommit(false);
                    for (String sql : before) {
                        execute(connection, sql);
                    }
                    Runnable sale = () -> shop.blocking.runWithLock(request, other -> addInAutoCommit());
                    Patience.await("the other branch", CompletableFuture.runAsync(HeldLock.carrying(sale)));
                    shop.blocking.runWithLock(request, own -> execute(connection, add()));
                    connection.commit();
                }
            });
        }

        @Test
        void refusesAnOldSnapshot() {
            assertThatThrownBy(() -> sellAfterAnotherTurn(Connection.TRANSACTION_REPEATABLE_READ, read()))
                    .hasMessageContainingAll(OUTDATED, "READ COMMITTED");
            assertThatThrownBy(() -> sellAfterAnotherTurn(
                            Connection.TRANSACTION_READ_COMMITTED,
                            "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ",
                            read()))
                    .hasMessageContaining(OUTDATED);
        }

        @Test
        void acceptsATransactionWithoutAnOldSnapshot() throws SQLException {
            sellAfterAnotherTurn(Connection.TRANSACTION_READ_COMMITTED, read());
            sellAfterAnotherTurn(
                    Connection.TRANSACTION_REPEATABLE_READ, "SET TRANSACTION ISOLATION LEVEL READ COMMITTED", read());
            sellAfterAnotherTurn(
                    Connection.TRANSACTION_REPEATABLE_READ,
                    pair.isPostgres() ? "SHOW work_mem" : "INSERT INTO sales VALUES ('x" + item + "', 0, 0)");

            assertThat(shop.database.execute(read())).containsExactly("6");
        }

        private static Mono<Void> send(io.r2dbc.spi.Connection connection, String sql) {
            return Flux.defer(() -> connection.createStatement(sql).execute())
                    .concatMap(Result::getRowsUpdated)
                    .then();
        }

        private Mono<Void> sellAfterAnotherTurn(IsolationLevel level) {
            Function<io.r2dbc.spi.Connection, Mono<Void>> work =
                    connection -> Mono.from(connection.beginTransaction(level))
                            .then(send(connection, read()))
                            .then(shop.guard.lockAndWrite(shop.locks, request, other -> send(other, add())))
                            .then(shop.guard.withLock(shop.locks, request, first -> send(connection, add())))
                            .then(shop.guard.withLock(shop.locks, request, second -> send(connection, add())))
                            .then(Mono.from(connection.commitTransaction()));
            return shop.guard.withLock(
                    shop.locks,
                    request,
                    outer -> Mono.usingWhen(
                            shop.fenced.create(shop.pool.create()), work, io.r2dbc.spi.Connection::close));
        }

        @Test
        void judgesAReactiveTransactionByItsOwnLevel() {
            Patience.await("the sales", sellAfterAnotherTurn(IsolationLevel.READ_COMMITTED));
            assertThat(shop.database.execute(read())).containsExactly("3");

            assertThatThrownBy(() -> Patience.await("the sales", sellAfterAnotherTurn(IsolationLevel.REPEATABLE_READ)))
                    .hasMessageContaining(OUTDATED);
        }

        @Test
        void theNextTurnWaitsForACheckedTransaction() { // A17
            Sale sale = new Sale(0, Form.CHECK, Ending.EARLY_RETURN, Step.AFTER_WRITE, 0, false);
            Sale next = new Sale(1, Form.READ_AND_WRITE, Ending.IN_TIME, Step.REQUEST, 0, false);

            assertThat(new Run(shop, "checked", List.of(sale, next)).faults(true))
                    .isEmpty();
        }

        /** Returns a turn that checks and adds in a transaction of a bare connection. */
        private Mono<Void> checkAndAdd(FencingGuard guard, io.r2dbc.spi.Connection connection) {
            return guard.withLock(
                    shop.locks,
                    request,
                    turn -> shop.guard.check(connection, item, turn.token()).then(send(connection, add())));
        }

        private Mono<Void> inOwnTransaction(Function<io.r2dbc.spi.Connection, Mono<Void>> work) {
            return Mono.usingWhen(
                    shop.pool.create(),
                    connection -> Mono.from(connection.beginTransaction(IsolationLevel.REPEATABLE_READ))
                            .then(work.apply(connection))
                            .then(Mono.defer(() -> Mono.from(connection.commitTransaction()))),
                    connection -> Mono.from(connection.rollbackTransaction()).then(Mono.from(connection.close())));
        }

        @Test
        void aCheckRefusesAnOldSnapshot() {
            Mono<Void> sale = inOwnTransaction(connection -> checkAndAdd(shop.guard, connection));
            Mono<Void> outdated = inOwnTransaction(
                    connection -> send(connection, read()).then(sale).then(checkAndAdd(shop.guard, connection)));

            Patience.await("the sales", shop.guard.withLock(shop.locks, request, outer -> sale.then(sale)));

            assertThatThrownBy(() ->
                            Patience.await("the sales", shop.guard.withLock(shop.locks, request, outer -> outdated)))
                    .isInstanceOfSatisfying(
                            FencingGuardException.class,
                            refusal -> assertThat(refusal.isTransient()).isTrue());
            assertThat(shop.database.execute(read())).containsExactly("3");
        }

        @ParameterizedTest
        @ValueSource(booleans = {false, true})
        void theWaitForAnOpenCheckedTransactionNamesTheRemedy(boolean hasPlainTurnBetween) { // A17
            FencingGuard impatient =
                    R2dbcFencingGuard.create(shop.pool, Patience.OPTIONS.lockTimeout(Duration.ofSeconds(1)));
            Mono<Void> both = inOwnTransaction(connection -> checkAndAdd(shop.guard, connection)
                    .then(
                            hasPlainTurnBetween
                                    ? shop.locks.withLock(request, plain -> checkAndAdd(impatient, connection))
                                    : checkAndAdd(impatient, connection)));

            assertThatThrownBy(
                            () -> Patience.await("the sales", shop.guard.withLock(shop.locks, request, outer -> both)))
                    .hasMessageContaining("check it under the outer lease");
        }

        @Test
        void nestedCallsCheckTheTransactionOfAnEnclosingWrite() { // A17
            Mono<Void> write = shop.guard.write(
                    connection -> checkAndAdd(shop.guard, connection).then(checkAndAdd(shop.guard, connection)));

            Patience.await("the sales", shop.guard.withLock(shop.locks, request, outer -> write));

            assertThat(shop.database.execute(read())).containsExactly("2");
        }

        @Test
        void aCallOutsideThatWriteStillWaitsForItsCommit() { // A17
            FencingGuard impatient =
                    R2dbcFencingGuard.create(shop.pool, Patience.OPTIONS.lockTimeout(Duration.ofSeconds(1)));
            Mono<Void> write =
                    Mono.deferContextual(outside -> shop.guard.write(connection -> checkAndAdd(shop.guard, connection)
                            .then(impatient
                                    .withLock(shop.locks, request, parallel -> Mono.<Void>empty())
                                    .contextWrite(inside -> Context.of(outside)))));

            assertThatThrownBy(
                            () -> Patience.await("the sales", shop.guard.withLock(shop.locks, request, outer -> write)))
                    .hasMessageContaining("check it under the outer lease");
        }

        @Test
        void oneTransactionSpansTheTurnsOfItsThread() throws SQLException {
            shop.blocking.runWithLock(request, outer -> {
                try (Connection connection = shop.jdbcGuard.dataSource().getConnection()) {
                    connection.setAutoCommit(false);
                    shop.blocking.runWithLock(request, first -> execute(connection, add()));
                    Runnable ofOtherThread =
                            () -> assertThat(shop.blocking.tryAcquire(request)).isEmpty();
                    Patience.await("a try", CompletableFuture.runAsync(HeldLock.carrying(ofOtherThread)));
                    shop.blocking.runWithLock(request, second -> execute(connection, add()));
                    connection.commit();
                }
            });

            assertThat(shop.database.execute(read())).containsExactly("2");
        }

        @Test
        void aTaskOutlastsItsTurnUntilTheNextOne() {
            shop.blocking.runWithLock(request, outer -> {
                Runnable task = shop.blocking.withLock(request, turn -> HeldLock.carrying(this::addInAutoCommit));
                Patience.await("the task", CompletableFuture.runAsync(task));

                shop.blocking.runWithLock(request, next -> {});

                assertThatThrownBy(() -> Patience.await("the task", CompletableFuture.runAsync(task)))
                        .hasMessageContaining("a later one has started");
            });

            assertThat(shop.database.execute(read())).containsExactly("1");
        }

        @ParameterizedTest
        @EnumSource(
                mode = EnumSource.Mode.EXCLUDE,
                names = {"CHECK", "AROUND_THE_LOCK", "SNAPSHOT_BEFORE_THE_LOCK"})
        void aCommitWithoutAReplyFailsLaterTurns(Form form) {
            Sale sale = new Sale(0, form, Ending.IN_TIME, Step.REQUEST, 0, false);
            Shop.Order order = new Shop.Order(item, sale, step -> {
                if (step == lastStepBeforeCommit(form)) {
                    cutAt(form == Form.READ_AND_UPDATE ? "marks +" : "commit");
                }
                return Mono.empty();
            });
            List<Throwable> errors = new ArrayList<>();
            Function<Lease, Mono<Void>> both = outer -> shop.guardOf(sale)
                    .withLock(shop.locks, request, lease -> shop.work(order, lease))
                    .doOnError(errors::add)
                    .onErrorComplete()
                    .then(shop.locks.withLock(request, next -> Mono.empty()));

            assertThatThrownBy(
                            () -> Patience.await("the sales", shop.guardOf(sale).withLock(shop.locks, request, both)))
                    .isInstanceOf(LeaseLostException.class)
                    .hasMessageContaining("an earlier nested call has an unknown outcome");
            assertThat(errors).hasSize(1);
        }

        private static Step lastStepBeforeCommit(Form form) {
            return switch (form) {
                case READ_AND_UPDATE, FENCED_AUTO_COMMIT, JDBC_AUTO_COMMIT -> Step.AFTER_READ;
                default -> Step.AFTER_WRITE;
            };
        }

        /** Cuts the connection at the first request with a text. */
        private void cutAt(String text) {
            shop.link.listeners().add(sent -> {
                if (sent.contains(text) && !sent.contains("autocommit")) {
                    shop.link.listeners().clear();
                    throw new UncheckedIOException(new IOException("cut by the test"));
                }
            });
        }

        @Test
        void aVertxWriteThatOutlivesItsOuterLockDoesNotCommit() {
            VertxLockClient locks = VertxLockClient.create(shop.database.vertx(), shop.locks);
            VertxFencingGuard guard = VertxFencingGuard.create(shop.database.vertxPool("SELECT 1"), Patience.OPTIONS);
            VertxLease outer = Patience.await("the outer lease", locks.acquire(request));
            VertxLease inner = Patience.await("the turn", locks.within(outer).acquire(request));
            Patience.await("the advance", guard.advance(item, outer.token()));
            Promise<Void> hasWritten = Promise.promise();
            Future<?> write = guard.write(
                    item,
                    inner.token(),
                    connection -> connection
                            .query(add())
                            .execute()
                            .onSuccess(rows -> hasWritten.complete())
                            .compose(rows -> inner.lost()));
            write.onFailure(hasWritten::tryFail);

            Patience.await("the release", hasWritten.future().compose(written -> outer.release()));

            assertThatThrownBy(() -> Patience.await("the write", write)).hasMessageContaining("has lost its lease");
            assertThat(shop.database.execute(read())).containsExactly("0");
        }
    }
}
