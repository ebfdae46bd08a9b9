package io.reactivelock.fencing.jdbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.datasource.AbstractDataSource;

/** A holder's wait for a pool that has no free connection, and no timeout of its own. */
@Tag("nightly")
class PoolWaitTest {
    private static final class ExhaustedPool extends AbstractDataSource {
        @Override
        public Connection getConnection() throws SQLException {
            try {
                throw new AssertionError("nothing has ended the wait: "
                        + new Semaphore(0).tryAcquire(PATIENCE.toSeconds(), TimeUnit.SECONDS));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new SQLException("interrupted", e);
            }
        }

        @Override
        public Connection getConnection(String username, String password) throws SQLException {
            return getConnection();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void endsTheFirstWaitOfAGuardAtTheSilenceLimit(boolean hasLogin) { // G13
        DataSource fenced = JdbcFencingGuard.create(
                        new ExhaustedPool(), FencingGuardOptions.defaults().silenceLimit(Duration.ofSeconds(1)))
                .dataSource();
        LockClient locks = LockClient.create(InMemoryLockBackend.create());

        BlockingLockClient.create(locks)
                .runWithLock(LockRequest.of("item").leaseTime(Duration.ofMinutes(10)), lease -> {
                    assertThatThrownBy(
                                    () -> (hasLogin ? fenced.getConnection("user", "secret") : fenced.getConnection())
                                            .close())
                            .hasMessage("no connection within the silenceLimit");
                    assertThat(Thread.interrupted()).isFalse();
                });

        locks.close().block(PATIENCE);
    }
}
