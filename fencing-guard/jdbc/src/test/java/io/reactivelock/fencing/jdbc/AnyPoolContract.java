package io.reactivelock.fencing.jdbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.fencing.internal.session.SqlSession;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

/** What the guard achieves with any pool, even with one that it does not know. (G10) */
abstract class AnyPoolContract {
    /** Opens the pool with one connection, and without validation. */
    abstract PoolOfOne open(DriverManagerDataSource connections) throws SQLException;

    @ParameterizedTest
    @EnumSource
    void sendsNothingMoreOnASeveredConnection(PooledDriver driver) throws SQLException {
        try (PoolOfOne pool = open(driver.connections());
                Connection connection = pool.source().getConnection()) {
            JdbcSession.ofCaller(driver.sessions(pool), connection).evict();

            // a driver with failover reports its reconnect once, and would run the second statement
            assertThatThrownBy(() -> PoolOfOne.ask(connection, "SELECT 1")).isInstanceOf(SQLException.class);
            assertThatThrownBy(() -> PoolOfOne.ask(connection, "SELECT 2")).isInstanceOf(SQLException.class);
        }
    }

    @ParameterizedTest
    @EnumSource
    void recognisesASessionAtItsNextLoan(PooledDriver driver) throws SQLException {
        try (PoolOfOne pool = open(driver.connections())) {
            SqlSession<JdbcSession> first = driver.sessions(pool).borrow().block(PATIENCE);
            giveBack(first);
            SqlSession<JdbcSession> next = driver.sessions(pool).borrow().block(PATIENCE);
            giveBack(next);

            assertThat(next.identity() == first.identity()).isTrue(); // a closed handle may reject toString
        }
    }

    static void giveBack(SqlSession<JdbcSession> session) {
        CompletableFuture<Boolean> returned = new CompletableFuture<>();
        session.close(false, Context.empty(), () -> returned.complete(true));
        Mono.fromFuture(returned).block(PATIENCE);
    }
}
