package io.reactivelock.speed.mysql;

import com.zaxxer.hikari.HikariDataSource;
import io.r2dbc.pool.ConnectionPool;
import io.reactivelock.jdbc.JdbcLockBackend;
import io.reactivelock.mysql.MySqlLockBackend;
import io.reactivelock.speed.subject.JdbcRivals;
import io.reactivelock.speed.subject.MeasuredLock;
import io.reactivelock.speed.subject.NotHeld;
import io.reactivelock.speed.subject.ReactiveLock;
import io.reactivelock.speed.subject.ShedLock;
import io.reactivelock.speed.subject.SpringIntegration;
import io.reactivelock.speed.subject.Subject;
import java.time.Duration;
import net.javacrumbs.shedlock.provider.r2dbc.R2dbcLockProvider;
import org.springframework.integration.jdbc.lock.JdbcLockRegistry;
import reactor.core.publisher.Mono;
import reactor.util.retry.Retry;

/** The lock implementations measured on MySQL and MariaDB. Each uses eight connections. */
public enum MySqlLock {
    /** Reactive Lock with default options. */
    REACTIVE_LOCK("Reactive Lock"),
    /** ShedLock's R2DBC provider. It cannot wait, so a loop retries as often as Spring Integration does by default. */
    SHEDLOCK("ShedLock, R2DBC"),
    /** The blocking, thread-owned {@code JdbcLockRegistry}, run on dedicated threads. Waiters poll every 100 ms. */
    SPRING_INTEGRATION("Spring Integration, JDBC"),
    /** {@link #SHEDLOCK} with a retry every 10 ms. */
    EAGER_SHEDLOCK("ShedLock, 10 ms"),
    /** {@link #SPRING_INTEGRATION} with a retry every 10 ms. */
    EAGER_SPRING_INTEGRATION("Spring Integration, 10 ms");

    /** The default pause of {@code JdbcLockRegistry}. */
    public static final Duration PAUSE = Duration.ofMillis(100);

    private static final Duration EAGER_PAUSE = Duration.ofMillis(10);

    private final String title;

    MySqlLock(String title) {
        this.title = title;
    }

    /** Returns the column in the report. */
    public String title() {
        return title;
    }

    /** Creates the tables of all subjects, each as its manual describes. */
    public static void createTables(String url) {
        try (Database database = new Database(url)) {
            JdbcRivals.MYSQL_TABLES.forEach(database::execute);
        }
        ConnectionPool pool = Database.pool(url);
        try {
            MySqlLockBackend.create(pool).createSchema().block();
        } finally {
            pool.close().block();
        }
    }

    /** Opens a client with its own connections. */
    public MeasuredLock open(String url) {
        return switch (this) {
            case REACTIVE_LOCK -> reactiveLock(url);
            case SHEDLOCK -> shedLock(url, PAUSE);
            case EAGER_SHEDLOCK -> shedLock(url, EAGER_PAUSE);
            case SPRING_INTEGRATION -> springIntegration(url, PAUSE);
            case EAGER_SPRING_INTEGRATION -> springIntegration(url, EAGER_PAUSE);
        };
    }

    /** Opens a client of Reactive Lock on JDBC. */
    public static MeasuredLock reactiveLockOnJdbc(String url) {
        HikariDataSource connections = Database.jdbcPool(url, Database.CONNECTIONS);
        return new ReactiveLock(JdbcLockBackend.create(connections), Subject.LEASE_TIME, connections::close);
    }

    private static MeasuredLock reactiveLock(String url) {
        ConnectionPool pool = Database.pool(url);
        return new ReactiveLock(
                MySqlLockBackend.create(pool),
                Subject.LEASE_TIME,
                () -> pool.close().block());
    }

    private static MeasuredLock shedLock(String url, Duration pause) {
        ConnectionPool pool = Database.pool(url);
        ShedLock single = new ShedLock(
                new R2dbcLockProvider(pool),
                Subject.LEASE_TIME,
                () -> pool.close().block());
        Retry retry =
                Retry.fixedDelay(Subject.WAIT_TIME.dividedBy(pause), pause).filter(NotHeld.class::isInstance);
        return new MeasuredLock() {
            @Override
            public Mono<HeldLock> acquire(String name) {
                // A free lock does not pay for the retry operator.
                return single.acquire(name)
                        .onErrorResume(
                                NotHeld.class,
                                e -> Mono.delay(pause).then(single.acquire(name).retryWhen(retry)));
            }

            @Override
            public void close() {
                single.close();
            }
        };
    }

    private static MeasuredLock springIntegration(String url, Duration pause) {
        HikariDataSource connections = Database.jdbcPool(url, Database.CONNECTIONS);
        JdbcLockRegistry registry = JdbcRivals.springIntegration(connections);
        registry.setIdleBetweenTries(pause);
        return SpringIntegration.on(registry, connections::close);
    }
}
