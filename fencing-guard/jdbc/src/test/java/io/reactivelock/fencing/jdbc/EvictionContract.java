package io.reactivelock.fencing.jdbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.fencing.internal.session.SqlSession;
import io.reactivelock.sql.internal.pools.JdbcConnections;
import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A connection that the guard gives up leaves its pool, and no driver revives it. The pool has one connection, so the
 * next loan also shows that the pool has not lost its place. (G10)
 */
abstract class EvictionContract extends AnyPoolContract {
    @ParameterizedTest
    @EnumSource
    void evictsASeveredConnectionOfTheApplication(PooledDriver driver) throws SQLException {
        try (PoolOfOne pool = open(driver.connections())) {
            long severed;
            try (Connection connection = pool.source().getConnection()) {
                connection.setAutoCommit(false);
                severed = driver.sessionOf(connection);
                JdbcSession.ofCaller(driver.sessions(pool), connection).evict();
            }

            assertThat(driver.sessionOf(pool)).isNotEqualTo(severed);
            driver.database().awaitEnded(severed);
        }
    }

    /** A pool may drop a closed connection by itself, and so hide that its kind no longer recognises it. */
    @ParameterizedTest
    @EnumSource
    void needsNoWarning(PooledDriver driver) throws SQLException {
        try (PoolOfOne pool = open(driver.connections());
                Connection connection = pool.source().getConnection()) {
            assertThat(JdbcConnections.evict(pool.source(), connection, JdbcConnections.unwrapPhysical(connection)))
                    .isTrue();
        }
    }

    /** The next holder ends the session of a paused one, whose driver then closes the connection by itself. */
    @ParameterizedTest
    @EnumSource
    void evictsASessionThatTheServerHasEnded(PooledDriver driver) throws SQLException {
        try (PoolOfOne pool = open(driver.connections())) {
            Connection connection = pool.source().getConnection();
            connection.setAutoCommit(false);
            long ended = driver.sessionOf(connection);
            JdbcSession session = JdbcSession.ofCaller(driver.sessions(pool), connection);
            driver.database().kill(ended);
            driver.database().awaitEnded(ended);
            assertThatThrownBy(() -> driver.sessionOf(connection)).isInstanceOf(SQLException.class);

            session.evict();
            connection.close();

            assertThat(driver.sessionOf(pool)).isNotEqualTo(ended);
        }
    }

    @ParameterizedTest
    @EnumSource
    void leavesTheNextBorrowerAloneAfterTheReturn(PooledDriver driver) throws SQLException {
        try (PoolOfOne pool = open(driver.connections())) {
            long id = driver.sessionOf(pool);
            JdbcSession late;
            try (Connection connection = pool.source().getConnection()) {
                late = JdbcSession.ofCaller(driver.sessions(pool), connection);
            }

            late.evict();

            assertThat(driver.sessionOf(pool)).isEqualTo(id);
        }
    }

    @ParameterizedTest
    @EnumSource
    void makesRoomForASecondSession(PooledDriver driver) throws SQLException {
        try (PoolOfOne pool = open(driver.connections())) {
            long first = driver.sessionOf(pool);

            giveBack(driver.sessions(pool)
                    .borrow()
                    .flatMap(SqlSession::openSecondSession)
                    .block(PATIENCE));

            assertThat(driver.sessionOf(pool)).isNotEqualTo(first);
        }
    }
}
