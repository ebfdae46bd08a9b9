package io.reactivelock.shedlock;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.shedlock.Jobs.job;
import static io.reactivelock.shedlock.ReactiveLockProvider.currentLease;
import static java.time.Duration.ZERO;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.r2dbc.pool.ConnectionPool;
import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.PostgresServer;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Optional;
import javax.sql.DataSource;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.provider.jdbctemplate.JdbcTemplateLockProvider;
import net.javacrumbs.shedlock.support.LockException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

@DisplayName("ShedLock jobs with their data, and their old locks, in PostgreSQL")
@Tag("full")
class PostgresJobsTest {
    private static final FencingGuardOptions PATIENT = FencingGuardOptions.defaults()
            .replyTimeout(PATIENCE.multipliedBy(2))
            .lockTimeout(PATIENCE);

    private static Database database;
    private static ConnectionPool pool;
    private static DataSource jdbc;
    private static R2dbcFencingGuard guard;

    private final String name = Database.resource();
    private final InMemoryLockBackend store = InMemoryLockBackend.create();
    private final LockClient locks = LockClient.create(store);
    private final ReactiveLockProvider provider =
            ReactiveLockProvider.create(locks).replyTimeout(PATIENCE);

    @BeforeAll
    static void connect() {
        PostgresServer server = PostgresServer.shared();
        database = Database.create(server);
        database.execute("CREATE TABLE shedlock (name varchar(64) PRIMARY KEY, lock_until timestamp NOT NULL,"
                + " locked_at timestamp NOT NULL, locked_by varchar(255) NOT NULL)");
        pool = database.pool(2);
        guard = R2dbcFencingGuard.create(pool, PATIENT.idleInTransactionTimeout(PATIENCE));
        String url = "jdbc:postgresql://" + server.host() + ":" + server.port() + "/" + server.database();
        jdbc = new DriverManagerDataSource(
                url + "?currentSchema=" + database.schema(), server.username(), server.password());
    }

    @AfterEach
    void closeClient() {
        locks.close().block(PATIENCE);
    }

    @AfterAll
    static void close() {
        pool.close().block(PATIENCE);
    }

    private static LockProvider oldProvider(String host) {
        return new JdbcTemplateLockProvider(JdbcTemplateLockProvider.Configuration.builder()
                .withJdbcTemplate(new JdbcTemplate(jdbc))
                .withLockedByValue(host)
                .usingDbTime()
                .build());
    }

    private static boolean runs(LockProvider provider, LockConfiguration job) {
        Optional<SimpleLock> lock = provider.lock(job);
        lock.ifPresent(SimpleLock::unlock);
        return lock.isPresent();
    }

    private String entry() {
        return "INSERT INTO log (resource) VALUES ('" + name + "')";
    }

    private void writeWithR2dbc(Lease lease) {
        guard.write(lease.name(), lease.token(), connection -> Database.run(connection, entry()))
                .block(PATIENCE);
    }

    private void writeWithJdbc(Lease lease) throws SQLException {
        try (Connection connection = jdbc.getConnection();
                PreparedStatement check =
                        connection.prepareStatement("SELECT fencing_guard_check(?, ?, ?, 120000, 120000)");
                Statement write = connection.createStatement()) {
            connection.setAutoCommit(false);
            check.setString(1, lease.name());
            check.setLong(2, lease.token().value());
            check.setString(3, lease.token().holder().toString());
            check.execute();
            write.execute(entry());
            connection.commit();
        }
    }

    @Test
    @DisplayName("W3: a fenced DataSource checks a job's writes, but not the old provider's writes")
    void aFencedDataSourceChecksOnlyTheJobsWrites() {
        JdbcFencingGuard overJdbc = JdbcFencingGuard.create(jdbc, PATIENT);
        JdbcTemplate fenced = new JdbcTemplate(overJdbc.dataSource());
        SimpleLock run = provider.alsoLock(new JdbcTemplateLockProvider(fenced))
                .lock(new LockConfiguration(ClockProvider.now(), name, Duration.ofHours(1), Duration.ZERO))
                .orElseThrow();
        long token = ReactiveLockProvider.currentLease().token().value();
        assertThat(database.highest(name)).isZero();

        fenced.update(entry());
        guard.advance(name, Database.token(token + 1)).block(PATIENCE);
        assertThatThrownBy(() -> fenced.update(entry())).hasStackTraceContaining("is stale");
        run.extend(Duration.ofHours(1), Duration.ZERO).orElseThrow().unlock();

        fenced.update(entry());
        assertThat(database.number("SELECT count(*) FROM log WHERE resource = '" + name + "'"))
                .isEqualTo(2);
    }

    @Test
    @DisplayName("E1, E2: the guard rejects the writes of a run as soon as the next run has its lock")
    void rejectsTheWritesOfAnOvertakenRun() throws SQLException {
        SimpleLock paused = provider.guard(guard).lock(job(name)).orElseThrow();
        Lease stale = currentLease();
        store.expire(name);
        writeWithR2dbc(stale); // the control: only the next run's advance stops it
        writeWithJdbc(stale);

        SimpleLock next = provider.guard(guard).lock(job(name)).orElseThrow();
        assertThatThrownBy(() -> writeWithR2dbc(stale)).isInstanceOf(StaleTokenException.class);
        assertThatThrownBy(() -> writeWithJdbc(stale))
                .isInstanceOfSatisfying(
                        SQLException.class, e -> assertThat(e.getSQLState()).isEqualTo("FG001"));
        writeWithR2dbc(currentLease());
        writeWithJdbc(currentLease());
        next.unlock();
        paused.unlock();

        assertThat(database.number("SELECT count(*) FROM log WHERE resource = '" + name + "'"))
                .isEqualTo(4);
    }

    @Test
    @DisplayName("D4: a job gets a token above a fence that is ahead of the store, even with lockAtLeastFor")
    void getsATokenAboveAFenceThatIsAhead() {
        FencingToken ahead = Database.token(Long.MAX_VALUE / 4);
        guard.advance(name, ahead).block(PATIENCE);

        SimpleLock lock =
                provider.guard(guard).lock(job(name, ofHours(1), ofMinutes(10))).orElseThrow();
        assertThat(currentLease().token().value()).isGreaterThan(ahead.value()).isEqualTo(database.highest(name));
        lock.unlock();
    }

    @Test
    @DisplayName("a job does not run if its advance fails, and leaves its lock free")
    void failsAndLeavesTheLockFreeIfTheAdvanceFails() {
        R2dbcFencingGuard withoutSchema =
                R2dbcFencingGuard.create(Database.empty(database.server()).factory(), PATIENT);
        assertThatThrownBy(() -> provider.guard(withoutSchema).lock(job(name, ofHours(1), ofMinutes(10))))
                .isInstanceOf(LockException.class)
                .hasCauseInstanceOf(FencingGuardException.class);
        assertThat(store.heldBy(name)).isEmpty();
    }

    @Test
    @DisplayName("old and new instances exclude each other with alsoLock, and only with it")
    void oldAndNewInstancesExcludeEachOtherWithAlsoLock() {
        LockProvider old = oldProvider("old");
        LockProvider both = provider.alsoLock(oldProvider("new"));

        SimpleLock first = old.lock(job(name)).orElseThrow();
        assertThat(runs(both, job(name))).isFalse();
        assertThat(runs(provider, job(name))).as("the control").isTrue();
        first.unlock();

        SimpleLock second =
                both.lock(job(name)).orElseThrow().extend(ofHours(2), ZERO).orElseThrow();
        assertThat(runs(old, job(name))).isFalse();
        assertThat(runs(provider, job(name))).isFalse();
        assertThat(secondsLeftOfOldLock()).isGreaterThan(ofHours(1).toSeconds());
        second.unlock();
        assertThat(runs(old, job(name))).isTrue();

        assertThat(runs(both, job(name, ofHours(1), ofMinutes(30)))).isTrue();
        assertThat(runs(old, job(name))).isFalse();
        assertThat(runs(provider, job(name))).isFalse();
    }

    @Test
    @DisplayName("the old lock keeps the whole minimum after an extension, although usingDbTime counts from its start")
    void theOldLockKeepsItsMinimumAfterAnExtension() {
        SimpleLock lock = provider.alsoLock(oldProvider("new"))
                .lock(job(name, ofHours(1), ofHours(1)))
                .orElseThrow();
        database.execute("UPDATE shedlock SET locked_at = locked_at - interval '20 min' WHERE name = '" + name + "'");
        lock.extend(ofHours(1), ofMinutes(40)).orElseThrow().unlock();

        assertThat(secondsLeftOfOldLock())
                .isBetween(ofMinutes(30).toSeconds(), ofMinutes(40).toSeconds());
    }

    private long secondsLeftOfOldLock() {
        return database.number("SELECT extract(epoch FROM lock_until - timezone('utc', now()))::bigint FROM shedlock"
                + " WHERE name = '" + name + "'");
    }

    @Test
    @DisplayName("a job that lost its old lock loses its lease, and leaves the next holder's old lock alone")
    void losesTheLeaseWithTheOldLock() {
        SimpleLock lock = provider.alsoLock(oldProvider("host")).lock(job(name)).orElseThrow();
        database.execute("UPDATE shedlock SET locked_by = 'other' WHERE name = '" + name + "'");

        assertThat(lock.extend(ofHours(1), ZERO)).isEmpty();
        assertThat(currentLease().isValid()).isFalse();
        lock.unlock();
        assertThat(secondsLeftOfOldLock()).isPositive();
    }

    @Test
    @Tag("nightly")
    @DisplayName("a new job that runs longer than lockAtMostFor keeps the old instances out, and an old job does not")
    void aLongJobKeepsOldInstancesOut() {
        LockProvider old = oldProvider("old");
        SimpleLock lock = provider.alsoLock(oldProvider("new"))
                .lock(job(name, ofSeconds(8), ZERO))
                .orElseThrow();
        String control = Database.resource();
        assertThat(oldProvider("new").lock(job(control, ofSeconds(18), ZERO))).isPresent();

        waitUntil(() -> {
            assertThat(runs(old, job(name))).isFalse();
            return runs(old, job(control));
        });

        assertThat(currentLease().isValid()).isTrue();
        lock.unlock();
        assertThat(runs(old, job(name))).isTrue();
    }
}
