package io.reactivelock.spring.mysql;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.mysql.MySqlLockBackend;
import io.reactivelock.operate.LockOperations;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spring.UnfencedWriteException;
import io.reactivelock.spring.fenced.CrossingStatement;
import io.reactivelock.spring.mysql.MySqlShop.Checkout;
import io.reactivelock.spring.mysql.MySqlShop.Item;
import io.reactivelock.spring.mysql.MySqlShop.Shelf;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.ReactiveHealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.dao.DataAccessException;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.ReactiveTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

@DisplayName("An application with locks, stock and fence in MySQL or MariaDB")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("full")
class MySqlShopTest {
    private static final int POOL = 3;

    @RegisterExtension
    static final MySqlExtension MYSQL = new MySqlExtension();

    MySqlDatabase database;

    @AutoClose
    ConfigurableApplicationContext application;

    Checkout checkout;
    String sku = "";

    String url(MySqlDatabase database) {
        return database.r2dbcMariadbUrl();
    }

    @BeforeAll
    void start() {
        database = MYSQL.server().newDatabase();
        database.execute(
                "CREATE TABLE item (sku varchar(40) PRIMARY KEY, units int NOT NULL)",
                "CREATE TABLE note (sku varchar(40))",
                "CREATE TABLE pair (id int PRIMARY KEY, n int)",
                "INSERT INTO pair VALUES (1, 0), (2, 0)");
        application = MySqlShop.start(
                url(MYSQL.server().rootIn(database)), // with a binary log, only root may create triggers
                "spring.r2dbc.pool.max-size=" + POOL,
                "reactive-lock.fencing.enforce.item=CONCAT('item:', sku)");
        checkout = application.getBean(Checkout.class);
    }

    @BeforeEach
    void stock() {
        sku = UUID.randomUUID().toString();
        R2dbcFencingGuard guard = application.getBean(R2dbcFencingGuard.class);
        checkout.underLock(sku, () -> guard.update("INSERT INTO item VALUES (?, 20)", insert -> insert.bind(0, sku)))
                .block(PATIENCE);
    }

    @AfterEach
    void allSessionsAreReset() {
        List<Connection> all = Flux.range(0, POOL)
                .<Connection>concatMap(
                        i -> application.getBean(ConnectionFactory.class).create())
                .collectList()
                .block(PATIENCE);
        List<String> sessions = Flux.fromIterable(Objects.requireNonNull(all))
                .concatMap(connection -> Flux.from(connection
                                .createStatement("SELECT CONCAT(@@autocommit + 0, ' ', @fencing_guard_check IS NULL)")
                                .execute())
                        .concatMap(result -> result.map(row -> row.get(0) + " " + connection.isAutoCommit()))
                        .concatWith(
                                Mono.defer(() -> Mono.from(connection.close())).cast(String.class)))
                .collectList()
                .block(PATIENCE);
        assertThat(sessions).hasSize(POOL).containsOnly("1 1 true");
    }

    Mono<Void> run(String sql) {
        return application.getBean(DatabaseClient.class).sql(sql).then();
    }

    Mono<Void> save(int units) {
        return application.getBean(Shelf.class).save(new Item(sku, units)).then();
    }

    Mono<Void> bypass(int units) {
        return run("UPDATE item SET units = " + units + " WHERE sku = '" + sku + "'");
    }

    Mono<Void> note() {
        return run("INSERT INTO note VALUES ('" + sku + "')");
    }

    Mono<Void> overtake() {
        return FencingGuard.currentLease()
                .flatMap(lease -> application
                        .getBean(FencingGuard.class)
                        .advance(lease.name(), new FencingToken(lease.token().value() + 1, new Holder(1, 1))));
    }

    Mono<Void> transaction(int propagation, Mono<Void> work) {
        return TransactionalOperator.create(
                        application.getBean(ReactiveTransactionManager.class),
                        new DefaultTransactionDefinition(propagation))
                .transactional(work);
    }

    void inTransaction(Supplier<Mono<Void>> work) {
        checkout.inTransaction(sku, work).block(PATIENCE);
    }

    /** Returns the item's units and the number of its notes. */
    String stored() {
        return database.execute("SELECT CONCAT(units, ' ', (SELECT COUNT(*) FROM note WHERE note.sku = item.sku))"
                        + " FROM item WHERE sku = '" + sku + "'")
                .get(0);
    }

    @Test
    @DisplayName("counts all concurrent sales, with more buyers than connections")
    void countsAllConcurrentSales() {
        Flux.range(0, 12).flatMap(buyer -> checkout.sell(sku)).blockLast(PATIENCE);

        assertThat(stored()).isEqualTo("8 0");
        assertThat(application.getBean(LockBackend.class)).isInstanceOf(MySqlLockBackend.class);
    }

    @Test
    @DisplayName("reports the health of its locks")
    void reportsTheHealthOfItsLocks() {
        ReactiveHealthIndicator indicator =
                application.getBean("reactiveLockHealthContributor", ReactiveHealthIndicator.class);

        // The ping has one second, which a busy machine can miss.
        Health health = indicator
                .health()
                .repeat()
                .filter(reply -> reply.getStatus().equals(Status.UP))
                .blockFirst(PATIENCE);

        assertThat(Objects.requireNonNull(health).getDetails()).containsEntry("backend", "MySqlLockBackend");
    }

    @Test
    @DisplayName("shows an operator its locks and fences")
    void showsLocksAndFencesToAnOperator() {
        LockOperations operations = application.getBean(LockOperations.class);
        Mono<Long> listed = operations.list("item:" + sku).count();
        Mono<Boolean> isFenced = FencingGuard.currentLease()
                .flatMap(lease -> operations
                        .fence(lease.name())
                        .map(fence -> fence.value() == lease.token().value()));

        assertThat(checkout.underLock(sku, () -> listed).block(PATIENCE)).isOne();
        assertThat(checkout.underLock(sku, () -> isFenced).block(PATIENCE)).isTrue();
    }

    @Test
    @DisplayName("E1: rejects the write of a holder that was overtaken")
    void rejectsTheWriteOfAStaleHolder() {
        assertThatThrownBy(() ->
                        checkout.underLock(sku, () -> overtake().then(save(1))).block(PATIENCE))
                .isExactlyInstanceOf(StaleTokenException.class);

        assertThat(stored()).isEqualTo("20 0");
    }

    @Test
    @DisplayName("E17: accepts writes to an enforced table only until the checked transaction ends")
    void acceptsEnforcedWritesOnlyInsideTheCheckedTransaction() {
        inTransaction(() -> save(2).then(bypass(3)));

        assertThatThrownBy(() -> bypass(4).block(PATIENCE)).isInstanceOf(UnfencedWriteException.class);
        assertThat(stored()).isEqualTo("3 0");
    }

    @Test
    @DisplayName("rolls back the writes after DDL, which has freed the fence")
    void rollsBackWritesAfterDdl() {
        assertThatThrownBy(() -> inTransaction(() ->
                        save(2).then(run("CREATE TABLE `" + sku + "` (id int)")).then(note())))
                .isInstanceOf(FencingGuardException.class)
                .hasMessageContaining("ended before its commit");

        assertThat(stored()).isEqualTo("2 0");
    }

    @Test
    @DisplayName("rolls back after an error of the work")
    void rollsBackAfterAnError() {
        assertThatThrownBy(() -> inTransaction(() -> save(2).then(note()).then(Mono.error(new ArithmeticException()))))
                .isInstanceOf(ArithmeticException.class);

        assertThat(stored()).isEqualTo("20 0");
    }

    @Test
    @DisplayName("commits around NESTED and REQUIRES_NEW transactions")
    void commitsAroundInnerTransactions() {
        Mono<Void> undone = save(9).then(Mono.error(new ArithmeticException()));

        inTransaction(() -> save(2).then(transaction(TransactionDefinition.PROPAGATION_NESTED, save(3)))
                .then(transaction(TransactionDefinition.PROPAGATION_NESTED, undone)
                        .onErrorComplete(ArithmeticException.class))
                .then(transaction(TransactionDefinition.PROPAGATION_REQUIRES_NEW, note())));

        assertThat(stored()).isEqualTo("3 1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"DO 0", "COMMIT"}) // a commit by the work leaves no transaction for Spring to roll back
    @DisplayName("C5, E1: commits no statement that crosses a cancel")
    void commitsNoStatementThatCrossesACancel(String before) {
        CrossingStatement.cancel(
                application.getBean(DatabaseClient.class),
                "INSERT INTO note VALUES ('" + sku + "')",
                insert -> checkout.inTransaction(
                        sku, () -> save(20).then(run(before)).then(insert)));

        allSessionsAreReset();
        assertThat(stored()).isEqualTo("20 0");
    }

    /** The rival has written more rows, so InnoDB rolls back the application's transaction. */
    @Test
    @Tag("nightly")
    @DisplayName("rolls back the writes after an ignored deadlock, which has freed the fence")
    void rollsBackWritesAfterAnIgnoredDeadlock() throws SQLException {
        try (java.sql.Connection rival = database.connect();
                Statement statement = rival.createStatement()) {
            rival.setAutoCommit(false);
            statement.execute("INSERT INTO note VALUES ('')" + ", ('')".repeat(100));
            statement.execute("UPDATE pair SET n = n + 1 WHERE id = 2");
            Mono<Boolean> rivalWaits = Mono.fromCallable(() -> statement.execute("UPDATE pair SET n = 1 WHERE id = 1"))
                    .subscribeOn(Schedulers.boundedElastic());
            Mono<Void> deadlock = run("UPDATE pair SET n = n + 1 WHERE id = 1")
                    .then(Mono.when(
                            rivalWaits,
                            run("UPDATE pair SET n = 1 WHERE id = 2").onErrorComplete(DataAccessException.class)));

            assertThatThrownBy(() -> inTransaction(() -> save(2).then(deadlock).then(note())))
                    .isInstanceOf(FencingGuardException.class)
                    .hasMessageContaining("ended before its commit");
            rival.rollback();
        }
        assertThat(stored()).isEqualTo("20 0");
    }

    @Test
    @Tag("nightly")
    @DisplayName("rejects a write after a read from a snapshot that is older than the advance")
    void rejectsAWriteAfterAReadFromAnOldSnapshot() {
        LockClient locks = application.getBean(LockClient.class);
        FencingGuard guard = application.getBean(FencingGuard.class);
        Mono<Item> otherSale =
                Mono.fromCallable(() -> checkout.sell(sku).block(PATIENCE)).subscribeOn(Schedulers.boundedElastic());
        Mono<Void> sale = Mono.usingWhen(
                locks.acquire(LockRequest.of("item:" + sku).waitTime(PATIENCE)),
                lease -> guard.advance(lease.name(), lease.token())
                        .then(application.getBean(Shelf.class).findById(sku))
                        .flatMap(item -> save(item.units() - 1))
                        .contextWrite(lease::putInto),
                Lease::release);

        assertThatThrownBy(() -> transaction(
                                TransactionDefinition.PROPAGATION_REQUIRED,
                                run("SELECT * FROM pair").then(otherSale).then(sale))
                        .block(PATIENCE))
                .isInstanceOfSatisfying(
                        FencingGuardException.class,
                        failure -> assertThat(failure.isTransient()).isTrue());
        assertThat(stored()).isEqualTo("19 0");
    }

    /** {@link #allSessionsAreReset} makes the assertions. */
    @Test
    @Tag("nightly")
    @DisplayName("leaves no setting and no transaction behind after a cancel at any moment")
    void resetsAllSessionsAfterACancelAtAnyMoment() {
        int done = 0;
        for (int steps = 0; done < 5; steps += 100 + steps / 16) {
            Mono<Integer> moment =
                    Flux.range(0, steps).publishOn(Schedulers.parallel(), 1).last(0);
            Mono<Boolean> isDone = checkout.underLock(
                    sku, () -> save(2).thenReturn(true).takeUntilOther(moment).hasElement());
            done += Boolean.TRUE.equals(isDone.block(PATIENCE)) ? 1 : 0;
            allSessionsAreReset();
        }
    }

    @Test
    @DisplayName("E17: writes to an enforced table without a repository")
    void writesToAnEnforcedTableWithoutARepository() {
        inTransaction(() -> bypass(3));

        assertThat(stored()).isEqualTo("3 0");
    }

    @Test
    @DisplayName("checks plain statements after a commit by the work")
    void rollsBackStatementsAfterACommitByTheWork() {
        assertThatThrownBy(
                        () -> inTransaction(() -> run("COMMIT").then(overtake()).then(note())))
                .isInstanceOf(StaleTokenException.class);

        assertThat(stored()).isEqualTo("20 0");
    }
}
