package io.reactivelock.shedlock;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.polling;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.pool.ConnectionPool;
import io.reactivelock.LockClient;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.postgresql.PostgresLockBackend;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.RedisServer;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.test.support.AbstractExtensibleLockProviderIntegrationTest;
import net.javacrumbs.shedlock.test.support.FuzzTester;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** ShedLock's own tests, unchanged. They sleep, and expect a lock to end at lockAtMostFor. */
@Tag("nightly")
@DisplayName("ShedLock's test support")
class ShedLockSuiteTest {
    abstract static class Suite extends AbstractExtensibleLockProviderIntegrationTest {
        abstract Store store();

        @Override
        protected ExtensibleLockProvider getLockProvider() {
            return store().provider().withoutKeepAlive();
        }

        @Override
        protected void assertLocked(String name) {
            assertThat(store().isHeld(name)).isTrue();
        }

        /** An expired lease is released in the background. No lock of the suite ends by itself within this wait. */
        @Override
        protected void assertUnlocked(String name) {
            Duration beforeAnyExpiry = Duration.ofMillis(900);
            polling().atMost(beforeAnyExpiry).until(() -> !store().isHeld(name));
        }

        @Test
        void fuzzTestShouldPassWithKeepAlive() throws ExecutionException, InterruptedException {
            new FuzzTester(store().provider()).doFuzzTest();
        }
    }

    record Store(LockBackend backend, LockClient locks) {
        static Store of(LockBackend backend) {
            Store store = new Store(backend, LockClient.create(backend));
            store.locks.connect().block(PATIENCE);
            store.provider().lock(Jobs.job("warm-up")).orElseThrow().unlock();
            store.isHeld("warm-up");
            return store;
        }

        ReactiveLockProvider provider() {
            return ReactiveLockProvider.create(locks).replyTimeout(PATIENCE);
        }

        boolean isHeld(String name) {
            return backend.directory()
                    .orElseThrow()
                    .inspect(name)
                    .blockOptional(PATIENCE)
                    .filter(lock -> !lock.holds().isEmpty())
                    .isPresent();
        }
    }

    private static ConnectionPool pool;
    private static Store redis;
    private static Store postgres;

    @BeforeAll
    static void connect() {
        pool = Database.empty(PostgresServer.shared()).pool(10);
        PostgresLockBackend backend = PostgresLockBackend.create(pool).replyTimeout(PATIENCE);
        backend.createSchema().block(PATIENCE);
        postgres = Store.of(backend);
        redis = Store.of(RedisLockBackend.create(RedisServer.shared().uri()));
    }

    @AfterAll
    static void close() {
        redis.locks().close().block(PATIENCE);
        postgres.locks().close().block(PATIENCE);
        pool.close().block(PATIENCE);
    }

    @Nested
    class OnRedis extends Suite {
        @Override
        Store store() {
            return redis;
        }
    }

    @Nested
    class OnPostgres extends Suite {
        @Override
        Store store() {
            return postgres;
        }
    }
}
