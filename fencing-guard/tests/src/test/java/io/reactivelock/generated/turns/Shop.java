package io.reactivelock.generated.turns;

import com.zaxxer.hikari.HikariDataSource;
import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.Result;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.fencing.r2dbc.internal.CheckedConnections;
import io.reactivelock.generated.Database;
import io.reactivelock.generated.Pair;
import io.reactivelock.generated.Patience;
import io.reactivelock.generated.turns.Sale.Form;
import io.reactivelock.generated.turns.Sale.Step;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.io.IOException;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.Callable;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** A database with its guards, and the statements of each form of a sale. */
final class Shop implements AutoCloseable {
    private static final int CONNECTIONS = 8;

    final LockClient locks = LockClient.create(InMemoryLockBackend.create());
    final Database database;
    final SlowLink link;
    final BlockingLockClient blocking = BlockingLockClient.create(locks);
    final ConnectionPool pool;
    final CheckedConnections fenced;
    final R2dbcFencingGuard guard;
    final JdbcFencingGuard jdbcGuard;
    private final HikariDataSource jdbcPool = new HikariDataSource();

    /**
     * The row of one run, and one sale of it.
     *
     * @param steps waits at a step, if the sale's call ends there
     */
    record Order(String item, Sale sale, Function<Step, Mono<Void>> steps) {
        String read() {
            return "SELECT sold FROM sales WHERE item = '" + item + "'";
        }

        /** The marks show which sales have committed, whatever each has read. */
        String write(int read) {
            return "UPDATE sales SET sold = " + (read + 1) + ", marks = marks + " + sale.mark() + " WHERE item = '"
                    + item + "'";
        }

        Mono<Void> at(Step step) {
            return Mono.defer(() -> steps.apply(step));
        }
    }

    Shop(Pair pair) throws SQLException, IOException {
        database = Database.create(pair);
        database.execute("CREATE TABLE sales (item varchar(40) PRIMARY KEY, sold int, marks int)");
        link = new SlowLink(database.jdbcUrl());
        pool = new ConnectionPool(
                ConnectionPoolConfiguration.builder(ConnectionFactories.get(link.through(database.r2dbcUrl())))
                        .initialSize(0)
                        .maxSize(CONNECTIONS)
                        .build());
        fenced = new CheckedConnections(pool, context -> null);
        guard = R2dbcFencingGuard.create(pool, Patience.OPTIONS);
        jdbcPool.setJdbcUrl(link.through(database.jdbcUrl()));
        if (pair.isPostgres()) {
            // The link finds a commit by its text. From its fifth use on, pgjdbc would send only the statement's name.
            jdbcPool.addDataSourceProperty("prepareThreshold", "0");
        }
        jdbcPool.setMinimumIdle(0);
        jdbcPool.setConnectionTimeout(Patience.LIMIT.toMillis());
        jdbcGuard = JdbcFencingGuard.create(jdbcPool, Patience.OPTIONS);
        Patience.await("the schema", guard.createSchema());
    }

    FencingGuard guardOf(Sale sale) {
        return sale.form().isBlocking() ? jdbcGuard : guard;
    }

    /** Returns the work under a lease. Blocking work ignores a cancel, so the caller must detach it. */
    Mono<Void> work(Order order, Lease lease) {
        String item = order.item();
        Function<Connection, Mono<Void>> both =
                connection -> read(order, connection).flatMap(sold -> write(order, connection, sold));
        Mono<Integer> read = Mono.usingWhen(pool.create(), connection -> read(order, connection), Connection::close);
        return switch (order.sale().form()) {
            case WRITE -> guard.write(item, lease.token(), both);
            case READ_AND_WRITE ->
                read.flatMap(sold -> guard.write(item, lease.token(), connection -> write(order, connection, sold)));
            case READ_AND_UPDATE ->
                read.flatMap(sold -> guard.update(item, lease.token(), order.write(sold), statement -> statement))
                        .then(order.at(Step.AFTER_WRITE));
            case CHECK ->
                Mono.usingWhen(
                        pool.create().map(Begun::new), begun -> checked(order, lease, begun), Begun::rollBackAndClose);
            case FENCED_TRANSACTION ->
                Mono.usingWhen(
                                fenced.create(pool.create()),
                                connection -> inTransaction(connection, both.apply(connection)),
                                Connection::close)
                        .contextWrite(lease::putInto);
            case FENCED_AUTO_COMMIT ->
                Mono.usingWhen(fenced.create(pool.create()), both, Connection::close)
                        .contextWrite(lease::putInto);
            default -> onThread(() -> blocking.withoutInterruptOnLoss().withLease(lease, held -> sell(order, held)));
        };
    }

    /** The rollback waits for the begin, or a cancel would leave the pool's next borrower an open transaction. */
    private record Begun(Connection connection, Mono<Void> begin) {
        Begun(Connection connection) {
            this(connection, Mono.from(connection.beginTransaction()).cache());
        }

        Mono<Void> rollBackAndClose() {
            return begin.then(Mono.defer(() -> Mono.from(connection.rollbackTransaction())))
                    .onErrorComplete()
                    .then(Mono.from(connection.close()));
        }
    }

    private Mono<Void> checked(Order order, Lease lease, Begun begun) {
        Connection connection = begun.connection();
        return begun.begin()
                .then(read(order, connection))
                .delayUntil(sold -> guard.check(connection, order.item(), lease.token()))
                .flatMap(sold -> write(order, connection, sold))
                .then(Mono.defer(() -> Mono.from(connection.commitTransaction())));
    }

    private static Mono<Void> inTransaction(Connection connection, Mono<Void> statements) {
        return Mono.from(connection.beginTransaction())
                .then(statements)
                .then(Mono.defer(() -> Mono.from(connection.commitTransaction())));
    }

    private static Mono<Integer> read(Order order, Connection connection) {
        return order.at(Step.BEFORE_READ)
                .thenMany(Flux.defer(
                        () -> connection.createStatement(order.read()).execute()))
                .concatMap(result -> result.map((row, columns) -> Integer.valueOf(String.valueOf(row.get(0)))))
                .single()
                .delayUntil(sold -> order.at(Step.AFTER_READ));
    }

    private static Mono<Void> write(Order order, Connection connection, int sold) {
        return Flux.from(connection.createStatement(order.write(sold)).execute())
                .concatMap(Result::getRowsUpdated)
                .then(order.at(Step.AFTER_WRITE));
    }

    private boolean sell(Order order, Lease lease) throws SQLException {
        if (order.sale().form() == Form.JDBC_WRITE) {
            return jdbcGuard.write(order.item(), lease.token(), connection -> sell(order, connection));
        }
        try (java.sql.Connection connection = jdbcGuard.dataSource().getConnection()) {
            connection.setAutoCommit(order.sale().form() == Form.JDBC_AUTO_COMMIT);
            sell(order, connection);
            if (!connection.getAutoCommit()) {
                connection.commit();
            }
            return true;
        }
    }

    /** Returns a whole sale whose transaction surrounds its lock. */
    Mono<Void> aroundTheLock(Order order, LockRequest request, @Nullable Lease outer) {
        Callable<Boolean> sale = () -> {
            try (java.sql.Connection connection = jdbcGuard.dataSource().getConnection()) {
                if (order.sale().form() == Form.SNAPSHOT_BEFORE_THE_LOCK) {
                    connection.setTransactionIsolation(java.sql.Connection.TRANSACTION_REPEATABLE_READ);
                    connection.setAutoCommit(false);
                    read(order, connection);
                } else {
                    connection.setAutoCommit(false);
                }
                blocking.withLock(request, lease -> sell(order, connection));
                connection.commit();
                return true;
            }
        };
        return onThread(outer == null ? sale : () -> blocking.withLease(outer, held -> sale.call()));
    }

    private static boolean sell(Order order, java.sql.Connection connection) throws SQLException {
        Patience.await("a step", order.at(Step.BEFORE_READ));
        int sold = read(order, connection);
        Patience.await("a step", order.at(Step.AFTER_READ));
        try (Statement statement = connection.createStatement()) {
            statement.executeUpdate(order.write(sold));
        }
        Patience.await("a step", order.at(Step.AFTER_WRITE));
        return true;
    }

    private static int read(Order order, java.sql.Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(order.read())) {
            rows.next();
            return rows.getInt(1);
        }
    }

    private static Mono<Void> onThread(Callable<Boolean> work) {
        return Mono.fromCallable(work).subscribeOn(Schedulers.boundedElastic()).then();
    }

    @Override
    public void close() throws SQLException, IOException {
        Patience.await("the end of the pool", locks.close().then(pool.disposeLater()));
        jdbcPool.close();
        link.close();
        database.close();
    }
}
