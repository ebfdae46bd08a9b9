package io.reactivelock.fencing.jdbc;

import io.reactivelock.fencing.FencingException;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.internal.Dialect;
import io.reactivelock.fencing.internal.SqlPool;
import io.reactivelock.fencing.internal.mysql.MySqlDialect;
import io.reactivelock.fencing.internal.mysql.MySqlErrors;
import io.reactivelock.fencing.internal.postgresql.PostgresDialect;
import io.reactivelock.fencing.internal.session.SqlSession;
import io.reactivelock.fencing.jdbc.JdbcCalls.Call;
import io.reactivelock.fencing.postgresql.FenceErrors;
import io.reactivelock.sql.internal.pools.KnownPools;
import io.reactivelock.sql.internal.pools.PoolSetUp;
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

/** An application's {@link DataSource} as a source of sessions. */
final class JdbcPool implements SqlPool<JdbcSession> {

    /** Further calls queue, so that a burst does not start a thread for each. */
    private static final int BORROWERS = 16;

    /** MariaDB's driver reports a closed connection with this number. */
    private static final int CLOSED = 1220;

    private final DataSource source;
    private final boolean isMySql;
    private final boolean mayRoute;
    private final FencingGuardOptions options;
    private final Executor borrowers;

    private volatile String ownPlace = "";

    /**
     * @param borrowers the threads that wait for a connection
     */
    JdbcPool(DataSource source, boolean isMySql, FencingGuardOptions options, Executor borrowers) {
        this.source = source;
        this.isMySql = isMySql;
        this.mayRoute = !KnownPools.hasSingleAddress(source);
        this.options = options;
        this.borrowers = borrowers;
    }

    @Override
    public DataSource source() {
        return source;
    }

    boolean isMySql() {
        return isMySql;
    }

    FencingGuardOptions options() {
        return options;
    }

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
        return open(borrowers, source::getConnection);
    }

    @Override
    public Mono<SqlSession<JdbcSession>> connectOutsidePool() {
        return open(JdbcCalls.THREADS, () -> {
            Connection unpooled = KnownPools.connectOutside(source).orElse(null);
            return unpooled != null ? unpooled : source.getConnection();
        });
    }

    /** Returns a name for the database behind a connection, which differs only between the targets of a router. */
    String place(Connection connection) throws SQLException {
        return mayRoute ? String.valueOf(connection.getMetaData().getURL()) : "";
    }

    /** Returns the {@link #place} of the guard's own last call. */
    String ownPlace() {
        return ownPlace;
    }

    /**
     * Gets a connection on the current thread, and commits the pool's set-up statements on it. Every connection that
     * the guard borrows, for itself or for a lock holder, must come through here.
     */
    Connection checkOut(Call<Connection> connect) throws SQLException {
        return PoolSetUp.commit(source, connect.run());
    }

    private Mono<SqlSession<JdbcSession>> open(Executor threads, Call<Connection> connect) {
        return JdbcCalls.on(threads, () -> {
            Connection connection = checkOut(connect);
            try {
                FencedConnection.dismissInside(connection);
                ownPlace = place(connection);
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
