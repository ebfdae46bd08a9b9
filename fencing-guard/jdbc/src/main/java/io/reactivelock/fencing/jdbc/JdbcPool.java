package io.reactivelock.fencing.jdbc;

import io.reactivelock.fencing.FencingException;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.internal.Dialect;
import io.reactivelock.fencing.internal.SqlPool;
import io.reactivelock.fencing.internal.SqlSession;
import io.reactivelock.fencing.internal.mysql.MySqlDialect;
import io.reactivelock.fencing.internal.mysql.MySqlErrors;
import io.reactivelock.fencing.internal.postgresql.PostgresDialect;
import io.reactivelock.fencing.postgresql.FenceErrors;
import java.io.EOFException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * An application's {@link DataSource} as a source of sessions.
 *
 * @param borrowers the threads that wait for a connection
 */
record JdbcPool(DataSource source, boolean isMySql, FencingGuardOptions options, Executor borrowers)
        implements SqlPool<JdbcSession> {
    /** Further calls queue, so that a burst does not start a thread for each. */
    private static final int BORROWERS = 16;

    /** MariaDB's driver reports a closed connection with this number. */
    private static final int CLOSED = 1220;

    static Executor newBorrowers() {
        ThreadPoolExecutor threads = new ThreadPoolExecutor(
                BORROWERS, BORROWERS, 10, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), JdbcCalls::thread);
        threads.allowCoreThreadTimeOut(true);
        return threads;
    }

    @Override
    public Dialect dialect(FencingGuardOptions ofGuard) {
        return isMySql ? new MySqlDialect(this, ofGuard) : new PostgresDialect(this, ofGuard);
    }

    @Override
    public Mono<SqlSession<JdbcSession>> borrow() {
        return JdbcCalls.on(borrowers, () -> {
            Connection connection = source.getConnection();
            try {
                return JdbcSession.borrowed(this, connection);
            } catch (SQLException | RuntimeException e) {
                try (connection) {
                    throw e;
                }
            }
        });
    }

    @Override
    public SqlSession<JdbcSession> ofCaller(JdbcSession session) {
        return session;
    }

    @Override
    public @Nullable String state(Throwable error) {
        if (error instanceof SQLException answer && !(error.getCause() instanceof FencingException)) {
            return Objects.requireNonNullElse(answer.getSQLState(), FenceErrors.LOST);
        }
        return error instanceof TimeoutException || error instanceof EOFException ? FenceErrors.LOST : null;
    }

    /** The drivers report their own failures with a number below 1000. */
    @Override
    public int number(Throwable error) {
        if (state(error) == null) {
            return MySqlErrors.NONE;
        }
        int number = error instanceof SQLException answer ? answer.getErrorCode() : 0;
        return number < 1000 || number == CLOSED ? MySqlErrors.LOST : number;
    }
}
