package io.reactivelock.speed.database;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.ConnectionFactories;
import io.reactivelock.postgresql.PostgresLockBackend;
import io.reactivelock.speed.subject.JdbcRivals;
import io.reactivelock.speed.subject.MeasuredLock;
import io.reactivelock.speed.subject.ReactiveLock;
import io.reactivelock.speed.subject.ShedLock;
import io.reactivelock.speed.subject.Subject;
import java.time.Duration;
import net.javacrumbs.shedlock.provider.r2dbc.R2dbcLockProvider;

/** The lock implementations measured on PostgreSQL. Each uses eight connections. */
public enum DatabaseLock {
    /** The baseline: {@code INSERT ... ON CONFLICT DO UPDATE}, then {@code DELETE}. No waiting, renewal or token. */
    BARE("bare statements") {
        @Override
        public MeasuredLock open(String url) {
            return new BareStatements(pool(url));
        }
    },
    /** Reactive Lock with default options. */
    REACTIVE_LOCK("Reactive Lock") {
        @Override
        public MeasuredLock open(String url) {
            ConnectionPool pool = pool(url);
            // the server is slow under valgrind
            PostgresLockBackend backend = PostgresLockBackend.create(pool).replyTimeout(Duration.ofMinutes(2));
            backend.createSchema().block();
            return new ReactiveLock(
                    backend, Subject.LEASE_TIME, () -> pool.close().block());
        }
    },
    /** ShedLock's blocking JDBC provider, run on dedicated threads. It cannot wait for a lock. */
    SHEDLOCK("ShedLock, JDBC") {
        @Override
        public MeasuredLock open(String url) {
            return new JdbcLocks(url).shedLock();
        }
    },
    /** ShedLock's R2DBC provider, which also blocks. It cannot wait for a lock. */
    SHEDLOCK_R2DBC("ShedLock, R2DBC") {
        @Override
        public MeasuredLock open(String url) {
            ConnectionPool pool = pool(url);
            JdbcRivals.POSTGRES_TABLES.forEach(
                    table -> BareStatements.update(pool, table, it -> it).block());
            return new ShedLock(
                    new R2dbcLockProvider(pool),
                    Subject.LEASE_TIME,
                    () -> pool.close().block());
        }
    },
    /** The blocking, thread-owned {@code JdbcLockRegistry}, run on dedicated threads. Waiters poll every 100 ms. */
    SPRING_INTEGRATION("Spring Integration, JDBC") {
        @Override
        public MeasuredLock open(String url) {
            return new JdbcLocks(url).springIntegration();
        }
    };

    static final int CONNECTIONS = 8;

    private final String title;

    DatabaseLock(String title) {
        this.title = title;
    }

    /** Returns the column in the report. */
    public String title() {
        return title;
    }

    /**
     * Opens a client with its own connections and creates its table.
     *
     * @param url the R2DBC URL of the server
     * @return the client
     */
    public abstract MeasuredLock open(String url);

    /** Opens a client of Reactive Lock on JDBC. {@link #REACTIVE_LOCK} must have created the table. */
    public static MeasuredLock reactiveLockOnJdbc(String url) {
        return new JdbcLocks(url).reactiveLock();
    }

    static ConnectionPool pool(String url) {
        ConnectionPool pool = new ConnectionPool(ConnectionPoolConfiguration.builder(ConnectionFactories.get(url))
                .initialSize(CONNECTIONS)
                .maxSize(CONNECTIONS)
                .build());
        pool.warmup().block();
        return pool;
    }
}
