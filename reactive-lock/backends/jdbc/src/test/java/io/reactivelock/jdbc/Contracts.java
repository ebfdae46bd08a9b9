package io.reactivelock.jdbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.testkit.DirectoryQueueContract;
import io.reactivelock.testkit.LockBackendContract;
import io.reactivelock.testkit.LockListingContract;
import io.reactivelock.testkit.LockNotesContract;
import io.reactivelock.testkit.ShortLivedProcessContract;
import io.reactivelock.testkit.WaitQueueContract;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** The contracts of a backend, for one database and one driver. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class Contracts {
    static final int ROWS_PER_STEP = 1_000;

    Store store;
    private JdbcLockBackend backend;

    abstract Store newStore();

    @BeforeAll
    void open() {
        store = newStore();
        backend = store.backend();
        backend.connect().block(PATIENCE);
    }

    @AfterAll
    void close() {
        store.close();
    }

    @Test
    void servesAHolderWhileTheApplicationUsesItsWholePool() throws SQLException {
        HikariDataSource pool = store.pool();
        try (Connection only = pool.getConnection()) {
            acquiresRenewsAndReleases(store.backend(pool));
            assertThat(only.isValid(0)).isTrue();
        }
    }

    @Test
    void keepsTheConnectionsThatAnUnknownPoolHasLent() throws SQLException {
        HikariDataSource pool = store.pool();
        pool.setMaximumPoolSize(3);
        pool.setAutoCommit(false);
        JdbcLockBackend borrower = store.backend(unknown(pool));
        borrower.connect().block(PATIENCE);

        try (Connection last = pool.getConnection()) {
            assertThat(pool.getHikariPoolMXBean().getActiveConnections()).isEqualTo(3);
            acquiresRenewsAndReleases(borrower);
            borrower.close().block(PATIENCE);

            assertThat(pool.getHikariPoolMXBean().getActiveConnections()).isEqualTo(1);
            assertThat(last.isValid(0)).isTrue();
        }
    }

    private static DataSource unknown(DataSource pool) {
        return (DataSource) Proxy.newProxyInstance(
                Contracts.class.getClassLoader(),
                new Class<?>[] {DataSource.class},
                (proxy, method, arguments) -> method.getName().equals("isWrapperFor") ? false : pool.getConnection());
    }

    static AcquireCommand command(String name) {
        return new AcquireCommand(name, LockBackendContract.newHolder(), Duration.ofMinutes(10), 0, 1);
    }

    /** Checks through the store's own backend that the lock is in the store's tables. */
    void acquiresRenewsAndReleases(LockBackend holder) {
        AcquireCommand held = command(LockBackendContract.newName());

        assertThat(holder.tryAcquire(held).block(PATIENCE)).isInstanceOf(AttemptResult.Granted.class);
        assertThat(backend.tryAcquire(command(held.name())).block(PATIENCE)).isInstanceOf(AttemptResult.Busy.class);
        assertThat(holder.renew(List.of(new Renewal(held.name(), held.holder(), held.leaseTime())))
                        .blockLast(PATIENCE))
                .isInstanceOf(RenewalResult.Renewed.class);
        assertThat(holder.release(held.name(), held.holder()).block(PATIENCE)).isTrue();
    }

    /** Gives each test its own connections, so that its calls do not queue behind other tests' calls. */
    abstract class Alone {
        final JdbcLockBackend own = store.patientBackend();

        @BeforeEach
        void connect() {
            own.connect().block(PATIENCE);
        }

        @AfterEach
        void disconnect() {
            own.close().block(PATIENCE);
        }
    }

    @Nested
    @Execution(ExecutionMode.CONCURRENT)
    class Locks extends Alone
            implements WaitQueueContract,
                    LockNotesContract,
                    LockListingContract,
                    DirectoryQueueContract,
                    ShortLivedProcessContract {
        @Override
        public LockBackend backend() {
            return own;
        }

        @Override
        public LockBackend another() {
            return store.backend();
        }

        @Override
        public int locksForSeveralSteps() {
            return ROWS_PER_STEP + 1;
        }
    }
}
