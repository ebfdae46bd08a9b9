package io.reactivelock.spring.fenced;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.MeterRegistry;
import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.PoolMetrics;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.Wrapped;
import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingException;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.recipes.MultiLock;
import io.reactivelock.spring.UnfencedWriteException;
import io.reactivelock.spring.fenced.PlainShop.Bank;
import io.reactivelock.spring.fenced.PlainShop.Booking;
import io.reactivelock.spring.fenced.PlainShop.Bookings;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.health.contributor.ReactiveHealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.dao.DataAccessException;
import org.springframework.data.r2dbc.core.R2dbcEntityTemplate;
import org.springframework.r2dbc.core.DatabaseClient;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/** Under a fenced lock, each write of an application is checked against all its leases. (E23) */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class ByDefaultContract {
    @AutoClose
    private ConfigurableApplicationContext application;

    private Bank bank;
    private DatabaseClient client;
    private LockClient locks;
    private R2dbcFencingGuard guard;
    private R2dbcFencingGuard ofNextHolder;
    private String account = "";

    /** Returns the address of an empty database or schema. */
    abstract String newDatabase();

    @BeforeAll
    void start() {
        String url = newDatabase();
        application = PlainShop.start(url);
        bank = application.getBean(Bank.class);
        client = application.getBean(DatabaseClient.class);
        locks = application.getBean(LockClient.class);
        guard = application.getBean(R2dbcFencingGuard.class);
        ofNextHolder = R2dbcFencingGuard.create(
                ConnectionFactories.get(url),
                FencingGuardOptions.defaults().replyTimeout(PATIENCE).lockTimeout(PATIENCE.dividedBy(2)));
        create("booking").block(PATIENCE);
    }

    @BeforeEach
    void newAccount() {
        account = "account:" + UUID.randomUUID();
    }

    Stream<Named<Supplier<Mono<?>>>> writers() {
        return Stream.of(
                Named.of("DatabaseClient", this::book),
                Named.of(
                        "a text",
                        () -> client.sql("INSERT INTO booking (account) VALUES ('" + account + "')")
                                .then()),
                Named.of(
                        "a repository",
                        () -> application.getBean(Bookings.class).save(new Booking(null, account))),
                Named.of(
                        "a template",
                        () -> application.getBean(R2dbcEntityTemplate.class).insert(new Booking(null, account))),
                Named.of("jOOQ", () -> client.inConnection(this::bookWithJooq)),
                Named.of("a coroutine", () -> new CoroutineBookings(client).book(account)));
    }

    @ParameterizedTest
    @MethodSource("writers")
    void theHolderCanWrite(Supplier<Mono<?>> write) {
        bank.inTransaction(account, write).block(PATIENCE);
        bank.underLock(account, write).block(PATIENCE);

        assertThat(stored()).isEqualTo(2);
    }

    @ParameterizedTest
    @MethodSource("writers")
    void staleTransactionRollsBack(Supplier<Mono<?>> write) {
        assertStale(bank.inTransaction(
                account, () -> write.get().then(overtake(account)).then(Mono.defer(write))));
    }

    @ParameterizedTest
    @MethodSource("writers")
    void staleWriteWithoutATransactionFails(Supplier<Mono<?>> write) {
        assertStale(bank.underLock(account, () -> overtake(account).then(Mono.defer(write))));
    }

    @Test
    void innerTransactionIsChecked() {
        assertStale(bank.inTransaction(account, () -> overtake(account).then(bank.inNewTransaction(this::book))));
    }

    @Test
    void innerTransactionDoesNotWaitForTheFenceOfItsOuterOne() {
        bank.inTransaction(
                        account,
                        () -> client.inConnection(guard::check).then(book()).then(bank.inNewTransaction(this::book)))
                .block(PATIENCE);

        assertThat(stored()).isEqualTo(2);
    }

    @Test
    void clientInsideAGuardedWriteDoesNotWaitForIt() {
        bank.underLock(account, () -> guard.write(transaction -> book())).block(PATIENCE);

        assertThat(stored()).isOne();
    }

    @Test
    void guardWithLockIsChecked() {
        assertStale(guard.withLock(
                locks, LockRequest.of(account), lease -> overtake(account).then(book())));
    }

    @Test
    void multiLockIsChecked() {
        assertStale(MultiLock.of(account, account + "-2")
                .withLocks(
                        locks,
                        held -> guard.advance(held.tokens())
                                .then(overtake(account))
                                .then(book())));
    }

    @Test
    void leaderRecoversFromADeletedFence() {
        Mono<Boolean> write = bank.onLeader(this::book)
                .onErrorComplete(FencingException.class)
                .repeatWhenEmpty(attempts -> attempts.delayElements(Duration.ofMillis(50)));
        write.block(PATIENCE);

        assertThat(get(client.sql("DELETE FROM fencing_guard WHERE resource = '" + PlainShop.ELECTION + "'")
                        .fetch()
                        .rowsUpdated()))
                .isOne();
        write.block(PATIENCE);

        assertThat(stored()).isEqualTo(2);
    }

    @Test
    void leaderIsChecked() {
        assertStale(bank.onLeader(() -> overtake(PlainShop.ELECTION).then(book()))
                .repeatWhenEmpty(followers -> followers.delayElements(Duration.ofMillis(10))));
    }

    @Test
    void leaderFailsIfItsWriteJoinsAnAbandonedTransaction() { // E5
        try (var context = PlainShop.start(newDatabase(), "spring.r2dbc.pool.max-size=1")) {
            DatabaseClient database = context.getBean(DatabaseClient.class);
            database.sql("CREATE TABLE note (id int)").then().block(PATIENCE);
            Mono<Void> abandon = database.sql("START TRANSACTION").then().contextWrite(leases -> Context.empty());
            Mono<Void> write = database.sql("INSERT INTO note VALUES (1)").then();

            Mono<Boolean> call = context.getBean(Bank.class)
                    .onLeader(() -> abandon.then(write))
                    .repeatWhenEmpty(followers -> followers.delayElements(Duration.ofMillis(10)));

            assertThatThrownBy(() -> call.block(PATIENCE)).hasMessageContaining("a write was rolled back");
        }
    }

    @Test
    void transactionsOfOneHolderRunSideBySide() {
        Sinks.Empty<Void> firstHasWritten = Sinks.empty();
        Sinks.Empty<Void> secondHasCommitted = Sinks.empty();
        Mono<?> first = bank.inNewTransaction(() ->
                book().doOnSuccess(written -> firstHasWritten.tryEmitEmpty()).then(secondHasCommitted.asMono()));
        Mono<?> second = firstHasWritten
                .asMono()
                .then(bank.inNewTransaction(this::book))
                .doOnSuccess(committed -> secondHasCommitted.tryEmitEmpty());

        bank.underLock(account, () -> Mono.when(first, second)).block(PATIENCE);

        assertThat(stored()).isEqualTo(2);
    }

    @Test
    void failedSeriesOfBindingsEndsWithItsError() {
        String insert = "INSERT INTO booking (account) VALUES (" + (this instanceof ByDefaultTest ? "$1" : "?") + ")";
        Mono<Void> series = client.inConnection(connection -> Flux.from(connection
                        .createStatement(insert)
                        .bind(0, "too long ".repeat(20))
                        .add()
                        .bind(0, account)
                        .execute())
                .concatMap(result -> result.getRowsUpdated())
                .then());

        assertThatThrownBy(() -> bank.underLock(account, () -> series).block(PATIENCE))
                .isInstanceOf(DataAccessException.class);
        assertThat(stored()).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void writesATableThatAnotherProcessHasJustEnforced(boolean inTransaction) {
        String table = "ledger_" + inTransaction;
        Mono<Void> write = insertInto(table);
        Mono<?> call = inTransaction ? bank.inTransaction(account, () -> write) : bank.underLock(account, () -> write);
        create(table).then(call).block(PATIENCE);

        ofNextHolder.enforce(table, "account").block(PATIENCE);

        call.block(PATIENCE);
        assertThatThrownBy(() -> write.block(PATIENCE)).isInstanceOf(UnfencedWriteException.class);
        assertThat(get(count(table))).isEqualTo(2);
    }

    @Test
    void staleWriteToAnEnforcedTableFailsAsStale() {
        create("journal").then(guard.enforce("journal", "account")).block(PATIENCE);
        account += "'\\$1 ü";
        Supplier<Mono<?>> late = () -> overtake(account).then(insertInto("journal"));
        bank.inTransaction(account, () -> insertInto("journal")).block(PATIENCE);

        assertStale(bank.inTransaction(account, late));
        account += "2";
        assertStale(bank.underLock(account, late));
        assertThat(get(count("journal"))).isZero();
    }

    /** jOOQ 3.19 subscribes to the factory without the Reactor Context, so its connection has no lease. */
    @Test
    void onlyAnEnforcedTableStopsJooqOnTheFactory() {
        create("stock").then(guard.enforce("stock", "account")).block(PATIENCE);
        ConnectionPool pool = application.getBean(ConnectionPool.class);
        DSLContext jooq = DSL.using(pool, dialect(pool.getMetadata().getName()));
        Supplier<Mono<?>> enforced = () -> insertWithJooq(jooq, "stock");

        for (Mono<?> call : List.of(bank.underLock(account, enforced), bank.inTransaction(account, enforced))) {
            assertThatThrownBy(() -> call.block(PATIENCE))
                    .isInstanceOfSatisfying(
                            org.jooq.exception.DataAccessException.class,
                            error -> assertThat(error).hasStackTraceContaining("stock"));
        }
        assertThat(get(count("stock"))).isZero();
        bank.underLock(account, () -> overtake(account).then(insertWithJooq(jooq, "booking")))
                .block(PATIENCE);
        assertThat(stored()).isOne();
    }

    @Test
    void staleHolderStillReadsOutsideATransaction() {
        assertThat(bank.underLock(account, () -> overtake(account).then(count()))
                        .block(PATIENCE))
                .isEqualTo(0L);
    }

    @Test
    void staleHolderCanRecordItsFailure() {
        bank.underLock(account, () -> overtake(account).then(book().contextWrite(R2dbcFencingGuard::unchecked)))
                .block(PATIENCE);

        assertThat(stored()).isOne();
    }

    @Test
    @Tag("nightly")
    void reclaimsAConnectionThatSpringBorrowsForAnEndedTransaction() {
        PoolMetrics pool =
                application.getBean(ConnectionPool.class).getMetrics().orElseThrow();
        ContextView ended = (ContextView) get(bank.inTransaction(account, () -> Mono.deferContextual(Mono::just)));

        count().contextWrite(ended).block(PATIENCE);

        waitUntil(() -> pool.acquiredSize() == 0);
    }

    @Test
    void poolKeepsItsTypeMetersAndHealth() {
        ConnectionPool pool = application.getBean(ConnectionPool.class);
        Connection unpooled = get(Mono.<Connection>from(pool.unwrap().create()).delayUntil(Connection::close));
        Connection borrowed = get(pool.create());
        try {
            assertThat(((Wrapped<?>) borrowed).unwrap())
                    .as("a connection without a lease unwraps to one of the pool's factory")
                    .hasSameClassAs(unpooled);
            assertThat(pool.getMetrics().orElseThrow().acquiredSize()).isPositive();
            assertThat(application
                            .getBean(MeterRegistry.class)
                            .get("r2dbc.pool.acquired")
                            .gauge()
                            .value())
                    .isPositive();
        } finally {
            Mono.from(borrowed.close()).block(PATIENCE);
        }
        ReactiveHealthIndicator health = application.getBean("r2dbcHealthContributor", ReactiveHealthIndicator.class);
        assertThat(get(health.health()).getStatus()).isEqualTo(Status.UP);
    }

    private void assertStale(Mono<?> call) {
        assertThatThrownBy(() -> call.block(PATIENCE)).isInstanceOf(StaleTokenException.class);
        assertThat(stored()).isZero();
    }

    @Test
    void aTransactionWithALostSessionReportsTheErrorOfItsWork() {
        boolean isPostgres =
                client.getConnectionFactory().getMetadata().getName().equals("PostgreSQL");
        Mono<Void> kill = client.sql(
                        isPostgres ? "SELECT pg_terminate_backend(pg_backend_pid())" : "KILL CONNECTION_ID()")
                .then();
        RuntimeException cause = new IllegalStateException("the work failed");
        Supplier<Mono<?>> work = () -> book().then(kill.onErrorComplete()).then(Mono.error(cause));

        assertThatThrownBy(() -> bank.inTransaction(account, work).block(PATIENCE))
                .isSameAs(cause);
        assertThat(stored()).isZero();
    }

    /** Advances the fence as another process would, while the subscriber still considers its lease valid. */
    private Mono<Void> overtake(String name) {
        return Mono.deferContextual(context -> {
            long token = Lease.current(context, name).orElseThrow().token().value();
            return ofNextHolder.advance(name, new FencingToken(token + 1, new Holder(1, 1)));
        });
    }

    private Mono<Void> book() {
        return insertInto("booking");
    }

    private Mono<Void> create(String table) {
        return client.sql("CREATE TABLE " + table + " (id SERIAL PRIMARY KEY, account VARCHAR(80))")
                .then();
    }

    private Mono<Void> insertInto(String table) {
        return client.sql("INSERT INTO " + table + " (account) VALUES (:account)")
                .bind("account", account)
                .then();
    }

    private Mono<Integer> bookWithJooq(Connection connection) {
        return insertWithJooq(
                DSL.using(connection, dialect(connection.getMetadata().getDatabaseProductName())), "booking");
    }

    private static SQLDialect dialect(String product) {
        return product.contains("Postgre") ? SQLDialect.POSTGRES : SQLDialect.MARIADB;
    }

    private Mono<Integer> insertWithJooq(DSLContext jooq, String table) {
        return Mono.from(jooq.insertInto(DSL.table(table), DSL.field("account", String.class))
                .values(account));
    }

    private Mono<Long> count() {
        return count("booking");
    }

    private Mono<Long> count(String table) {
        return client.sql("SELECT count(*) FROM " + table + " WHERE account = :account")
                .bind("account", account)
                .mapValue(Long.class)
                .one();
    }

    private long stored() {
        return get(count());
    }
}
