package io.reactivelock.fencing.r2dbc.tools;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.PoolMetrics;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.Result;
import io.r2dbc.spi.Statement;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.r2dbc.Database;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The base of the tests of the tools: a database, a pool, and a check that each test leaves no transaction open. */
abstract class ToolScenarios {
    /** Timeouts that are too long to end a wait in these tests. */
    static final FencingGuardOptions PATIENT = FencingGuardOptions.defaults()
            .replyTimeout(PATIENCE.multipliedBy(2))
            .lockTimeout(PATIENCE)
            .idleInTransactionTimeout(PATIENCE);

    static final FencingGuardOptions HASTY = PATIENT.lockTimeout(Duration.ofMillis(100));

    final ToolDatabase database;
    final ConnectionPool pool;
    final String name = "tool:" + UUID.randomUUID();
    private final List<Connection> sessions = new ArrayList<>();

    ToolScenarios(ToolDatabase database) {
        this.database = database;
        this.pool = Database.pool(database.factory(), 4);
    }

    @AfterEach
    void leavesNothingBehind() { // G7, T4
        Database.close(sessions.toArray(new Connection[0]));
        awaitNoneAcquired();
        awaitIdleServer();
        pool.close().block(PATIENCE);
    }

    void awaitIdleServer() {
        database.awaitIdle();
    }

    void awaitWaiting(long sessions) {
        database.awaitWaiting(sessions);
    }

    void awaitNoneAcquired() {
        waitUntil(() -> acquired() == 0);
    }

    int acquired() {
        PoolMetrics metrics = pool.getMetrics().orElseThrow();
        return metrics.acquiredSize() + metrics.pendingAcquireSize();
    }

    /** Returns a connection with an open transaction. The connection closes after the test. */
    Connection begin(String isolation) {
        Connection connection = database.begin(isolation);
        sessions.add(connection);
        return connection;
    }

    Connection begin() {
        return begin("READ COMMITTED");
    }

    static void commit(Connection connection) {
        Database.run(connection, "COMMIT").block(PATIENCE);
    }

    void insertAccount() {
        database.execute("INSERT INTO account VALUES ('" + name + "', 1, 0)");
    }

    long amount() {
        return database.number("SELECT amount FROM account WHERE id = '" + name + "'");
    }

    Mono<Long> read(Connection connection) {
        return Database.query(connection, "SELECT amount FROM account WHERE id = '" + name + "'")
                .single();
    }

    Mono<Void> set(Connection connection, long amount) {
        return Database.run(connection, "UPDATE account SET amount = " + amount + " WHERE id = '" + name + "'");
    }

    /** Reads and writes in two steps, which loses updates without a lock. */
    Mono<Void> increment(Connection connection) {
        return read(connection).flatMap(amount -> set(connection, amount + 1));
    }

    static Mono<Long> rows(Statement statement) {
        return Flux.from(statement.execute()).flatMap(Result::getRowsUpdated).reduce(0L, Long::sum);
    }

    static Mono<Boolean> onlyTransient(Throwable error) {
        assertKind(error, Kind.TRANSIENT);
        return Mono.just(false);
    }

    static void assertKind(Throwable error, Kind kind) {
        assertThat(error)
                .isInstanceOfSatisfying(
                        FencingGuardException.class,
                        e -> assertThat(e.kind()).describedAs(e.getMessage()).isEqualTo(kind));
    }
}
