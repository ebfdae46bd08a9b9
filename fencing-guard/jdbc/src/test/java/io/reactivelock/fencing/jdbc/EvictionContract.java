package io.reactivelock.fencing.jdbc;

import static io.reactivelock.fencing.r2dbc.Database.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.internal.session.SqlSession;
import io.reactivelock.fencing.jdbc.PoolOfOne.Kind;
import io.reactivelock.fencing.r2dbc.GuardDatabase;
import io.reactivelock.fencing.r2dbc.MySqlGuardDatabase;
import io.reactivelock.sql.internal.pools.OutsidePool;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.apache.commons.dbcp2.BasicDataSource;
import org.apache.commons.dbcp2.ConnectionFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

/** A connection that the guard gives up leaves its pool, and no driver revives it. (G10) */
abstract class EvictionContract {
    private final GuardDatabase database;
    private final DataSource connections;

    EvictionContract(GuardDatabase database, DataSource connections) {
        this.database = database;
        this.connections = connections;
    }

    @ParameterizedTest
    @EnumSource(names = "UNKNOWN", mode = EnumSource.Mode.EXCLUDE)
    void evictsASeveredConnectionOfTheApplication(Kind kind) throws SQLException {
        try (PoolOfOne pool = PoolOfOne.of(kind, connections)) {
            String severed;
            try (Connection connection = pool.source().getConnection()) {
                connection.setAutoCommit(false);
                severed = PoolOfOne.ask(connection, database.sessionId());
                JdbcSession.ofCaller(sessions(pool), connection).sever();
            }

            assertThat(pool.ask(database.sessionId())).isNotEqualTo(severed);
            database.awaitEnded(Long.parseLong(severed));
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"HIKARI", "WRAPPED_HIKARI", "TOMCAT"})
    void connectsOutsideAnExhaustedPool(Kind kind) throws SQLException { // G13
        try (PoolOfOne pool = PoolOfOne.of(kind, connections)) {
            assertConnectsOutside(pool.source());
        }
    }

    @Test
    void connectsOutsideAnExhaustedDbcp() throws SQLException { // G13
        try (BasicDataSource pool = new BasicDataSource() {
            @Override
            protected ConnectionFactory createConnectionFactory() {
                return connections::getConnection;
            }
        }) {
            pool.setMaxTotal(1);
            assertConnectsOutside(pool);
        }
    }

    private void assertConnectsOutside(DataSource pool) throws SQLException {
        try (Connection only = pool.getConnection();
                Connection outside = OutsidePool.of(pool).orElseThrow().connect()) {
            assertThat(PoolOfOne.ask(outside, database.sessionId()))
                    .isNotEqualTo(PoolOfOne.ask(only, database.sessionId()));
        }
    }

    @ParameterizedTest
    @EnumSource
    void sendsNothingMoreOnASeveredConnection(Kind kind) throws SQLException {
        try (PoolOfOne pool = PoolOfOne.of(kind, connections);
                Connection connection = pool.source().getConnection()) {
            JdbcSession.ofCaller(sessions(pool), connection).sever();

            // a driver with failover reports its reconnect once, and would run the second statement
            assertThatThrownBy(() -> PoolOfOne.ask(connection, "SELECT 1")).isInstanceOf(SQLException.class);
            assertThatThrownBy(() -> PoolOfOne.ask(connection, "SELECT 2")).isInstanceOf(SQLException.class);
        }
    }

    @ParameterizedTest
    @EnumSource(names = "UNKNOWN", mode = EnumSource.Mode.EXCLUDE)
    void leavesTheNextBorrowerAloneAfterTheReturn(Kind kind) throws SQLException {
        try (PoolOfOne pool = PoolOfOne.of(kind, connections)) {
            String id = pool.ask(database.sessionId());
            JdbcSession late;
            try (Connection connection = pool.source().getConnection()) {
                late = JdbcSession.ofCaller(sessions(pool), connection);
            }

            late.sever();

            assertThat(pool.ask(database.sessionId())).isEqualTo(id);
        }
    }

    @ParameterizedTest
    @EnumSource(names = "UNKNOWN", mode = EnumSource.Mode.EXCLUDE)
    void makesRoomForASecondSession(Kind kind) throws SQLException {
        try (PoolOfOne pool = PoolOfOne.of(kind, connections)) {
            String first = pool.ask(database.sessionId());

            SqlSession<JdbcSession> second =
                    sessions(pool).borrow().flatMap(SqlSession::second).block(PATIENCE);
            giveBack(second);

            assertThat(pool.ask(database.sessionId())).isNotEqualTo(first);
        }
    }

    @ParameterizedTest
    @EnumSource
    void recognisesASessionAtItsNextLoan(Kind kind) throws SQLException {
        try (PoolOfOne pool = PoolOfOne.of(kind, connections)) {
            SqlSession<JdbcSession> first = sessions(pool).borrow().block(PATIENCE);
            giveBack(first);
            SqlSession<JdbcSession> next = sessions(pool).borrow().block(PATIENCE);
            giveBack(next);

            assertThat(next.identity() == first.identity()).isTrue(); // a closed handle may reject toString
        }
    }

    private JdbcPool sessions(PoolOfOne pool) {
        return new JdbcPool(
                pool.source(),
                database instanceof MySqlGuardDatabase,
                FencingGuardOptions.defaults(),
                JdbcCalls.THREADS);
    }

    private static void giveBack(SqlSession<JdbcSession> session) {
        CompletableFuture<Boolean> returned = new CompletableFuture<>();
        session.close(false, Context.empty(), () -> returned.complete(true));
        Mono.fromFuture(returned).block(PATIENCE);
    }
}
