package io.reactivelock.generated.surroundings;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.generated.Patience;
import io.reactivelock.jdbc.JdbcLockBackend;
import io.reactivelock.spi.LockBackend;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.function.Consumer;
import javax.sql.DataSource;

/** HikariCP, with the blocking client and a fenced {@code DataSource}, as in the starter for JDBC. */
final class JdbcInstance implements Instance.Bare {
    private final HikariDataSource pool = new HikariDataSource();
    private final Store store;

    JdbcInstance(Site site) {
        this.store = site.store();
        pool.setJdbcUrl(site.jdbcUrl());
        pool.setMaximumPoolSize(POOL_SIZE);
        pool.setConnectionTimeout(Patience.LIMIT.toMillis());
        pool.setValidationTimeout(Patience.LIMIT.toMillis());
        site.closeLater(pool);
    }

    @Override
    public void transaction(Consumer<Session> work) {
        runOn(pool, work);
    }

    private static void runOn(DataSource source, Consumer<Session> work) {
        try (Connection connection = source.getConnection()) {
            connection.setAutoCommit(false);
            work.accept(new JdbcSession(connection, source));
            connection.commit();
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    private record JdbcSession(Connection connection, DataSource source) implements Session {
        @Override
        public List<String> run(String sql) {
            return Jdbc.run(connection, sql);
        }

        @Override
        public List<String> runReadOnly(String sql) {
            try (Connection reader = source.getConnection()) {
                reader.setReadOnly(true);
                reader.setAutoCommit(false);
                List<String> values = Jdbc.run(reader, sql);
                reader.commit();
                return values;
            } catch (SQLException e) {
                throw new IllegalStateException(e);
            }
        }
    }

    @Override
    public LockBackend lockStore() {
        return JdbcLockBackend.create(pool).replyTimeout(Patience.LIMIT);
    }

    @Override
    public Instance fenced(LockClient locks, FencingGuardOptions options) {
        JdbcFencingGuard guard = JdbcFencingGuard.create(pool, options);
        DataSource fenced = guard.dataSource();
        BlockingLockClient plain = BlockingLockClient.create(locks);
        // A client that knows the guard lets the grant carry the advance, as the starter does with its own lock store.
        BlockingLockClient blocking = store == Store.DATABASE ? plain.guard(guard) : plain;
        return new Instance() {
            @Override
            public void transaction(Consumer<Session> work) {
                runOn(fenced, work);
            }

            @Override
            public void locked(LockRequest lock, Consumer<Session> work) {
                blocking.runWithLock(lock, lease -> runOn(fenced, work));
            }

            @Override
            public void verifySchema() {
                guard.verifySchema();
            }
        };
    }
}
