package io.reactivelock.jdbc;

import io.reactivelock.LockBackendException;
import io.reactivelock.mysql.MySqlLockBackend;
import io.reactivelock.postgresql.PostgresLockBackend;
import io.reactivelock.spi.DelegatingLockBackend;
import io.reactivelock.sql.internal.BackendCall;
import io.reactivelock.sql.internal.BackendTimes;
import io.reactivelock.sql.internal.SqlValues;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Objects;
import javax.sql.DataSource;
import reactor.core.publisher.Mono;

/**
 * A lock backend for a {@code DataSource} of PostgreSQL, MySQL or MariaDB.
 *
 * <pre>{@code
 * JdbcLockBackend backend = JdbcLockBackend.create(dataSource);
 * backend.createSchema().block(); // or use a migration tool
 * LockClient locks = LockClient.create(backend);
 * }</pre>
 *
 * <p>It runs {@link PostgresLockBackend} or {@link MySqlLockBackend} on JDBC, so their clients share its locks, and
 * their guarantees apply.
 *
 * <p>The backend keeps connections of its own, because threads that wait for a lock can exhaust the application's pool.
 * With HikariCP, it opens up to six beside the pool, with the pool's settings. From any other {@code DataSource}, it
 * takes up to three and keeps them until {@link #close()}. {@link #sessions} changes these numbers.
 *
 * <p>Each running call blocks a thread of the backend. Results arrive on these threads, or on Reactor's parallel
 * scheduler; do not block them. This class is thread-safe.
 *
 * <p>See {@code docs/stores/jdbc.md}.
 */
public final class JdbcLockBackend extends DelegatingLockBackend {
    private static final Duration LONGEST_START = Duration.ofSeconds(30);

    private final Source source;
    private final Database database;
    private final BackendTimes times;
    private final boolean polls;
    private final int size;
    private final SessionPool sessions;

    private JdbcLockBackend(Source source, Database database, BackendTimes times, boolean polls, int size) {
        this(source, database, times, polls, size, new SessionPool(source, database, times.replyTimeout(), size));
    }

    private JdbcLockBackend(
            Source source, Database database, BackendTimes times, boolean polls, int size, SessionPool pool) {
        super(
                database == Database.POSTGRESQL
                        ? PostgresLockBackend.create(pool)
                                .claimTime(times.claimTime())
                                .replyTimeout(times.replyTimeout())
                        : MySqlLockBackend.create(pool)
                                .claimTime(times.claimTime())
                                .replyTimeout(times.replyTimeout())
                                .polling(polls));
        this.source = source;
        this.database = database;
        this.times = times;
        this.polls = polls;
        this.size = size;
        this.sessions = pool;
    }

    /**
     * Creates a backend. The call blocks: it connects to learn the database, unless the URL of a HikariCP or Agroal
     * pool names it.
     *
     * @param dataSource the application's pool, or a plain {@code DataSource}; the backend never closes it
     * @return the backend
     * @throws IllegalArgumentException if the database is not PostgreSQL, MySQL or MariaDB
     * @throws LockBackendException if the connection fails
     */
    public static JdbcLockBackend create(DataSource dataSource) {
        try {
            Source source = Source.of(Objects.requireNonNull(dataSource, "dataSource"));
            return new JdbcLockBackend(
                    source, source.database(), BackendTimes.DEFAULT, false, SessionPool.defaultSize(source));
        } catch (SQLException e) {
            throw new LockBackendException(
                    BackendCall.NO_LOCK,
                    LockBackendException.Kind.TRANSIENT,
                    "cannot connect to the database (" + SqlValues.quote(e)
                            + "); check the address, the login and the server",
                    e);
        }
    }

    /**
     * Sets the time that a waiter has to claim a lock after a hand-off, like {@link PostgresLockBackend#claimTime}.
     *
     * @param value 10 ms to 1 minute, in whole milliseconds; default 1 s
     * @return a copy with its own connections; use it instead of this backend
     * @throws IllegalArgumentException if the value is out of range
     */
    public JdbcLockBackend claimTime(Duration value) {
        return new JdbcLockBackend(source, database, times.withClaimTime(value), polls, size);
    }

    /**
     * Sets how long a call waits for a connection, and then for the reply, like
     * {@link PostgresLockBackend#replyTimeout}.
     *
     * @param value 1 ms to 1 day; default 5 s
     * @return a copy with its own connections; use it instead of this backend
     * @throws IllegalArgumentException if the value is out of range
     */
    public JdbcLockBackend replyTimeout(Duration value) {
        return new JdbcLockBackend(source, database, times.withReplyTimeout(value), polls, size);
    }

    /**
     * Sets whether a client of MySQL or MariaDB polls for its signals, like {@link MySqlLockBackend#polling}.
     *
     * @param value whether to poll; default false
     * @return a copy with its own connections; use it instead of this backend
     * @throws IllegalArgumentException if the value is true on PostgreSQL, whose clients choose by themselves
     */
    public JdbcLockBackend polling(boolean value) {
        if (value && database == Database.POSTGRESQL) {
            throw new IllegalArgumentException("polling is for MySQL and MariaDB, but the database is PostgreSQL");
        }
        return new JdbcLockBackend(source, database, times, value, size);
    }

    /**
     * Sets the number of connections for acquires and releases, and so the number of these calls that run at once.
     * Renewals and signals have further connections. With too few, calls wait for each other. With too many, the
     * instances of your application can use up the server's connections.
     *
     * <p>With HikariCP, the backend opens them beside the pool when it needs them. From any other {@code DataSource},
     * it takes them all at its first call and keeps them, so enlarge that pool by this number.
     *
     * @param value 1 to 64; default 4 with HikariCP, and otherwise 1
     * @return a copy with its own connections; use it instead of this backend
     * @throws IllegalArgumentException if the value is out of range
     */
    public JdbcLockBackend sessions(int value) {
        if (value < 1 || value > SessionPool.MOST) {
            throw new IllegalArgumentException(
                    "the number of sessions must be from 1 to " + SessionPool.MOST + ", but was " + value);
        }
        return new JdbcLockBackend(source, database, times, polls, value);
    }

    /**
     * Creates or upgrades the tables and routines. The call changes no lock and is idempotent, even if several
     * processes run it at once.
     *
     * @return a Mono that completes when the schema is ready, or fails with a {@link LockBackendException}
     */
    public Mono<Void> createSchema() {
        // The first login also starts the pool and loads the driver, which can outlast the reply timeout.
        Mono<Void> firstLogin = Threads.runAlone(() -> {
            source.open().close();
            return null;
        });
        Mono<Void> createSchema = backend() instanceof PostgresLockBackend postgres
                ? postgres.createSchema()
                : ((MySqlLockBackend) backend()).createSchema();
        return firstLogin.timeout(LONGEST_START).onErrorComplete().then(createSchema);
    }

    /** Closes the backend's connections. Your {@code DataSource} stays open. */
    @Override
    public Mono<Void> close() {
        return super.close().then(sessions.close());
    }
}
