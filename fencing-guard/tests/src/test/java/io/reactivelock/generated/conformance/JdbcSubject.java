package io.reactivelock.generated.conformance;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.conformance.BlockingSession;
import io.reactivelock.conformance.Call;
import io.reactivelock.conformance.Environment;
import io.reactivelock.conformance.Server;
import io.reactivelock.conformance.Subject;
import io.reactivelock.conformance.Write;
import io.reactivelock.conformance.Write.Mode;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

final class JdbcSubject implements Subject {
    private static final ThreadLocal<@Nullable Connection> TRANSACTION = new ThreadLocal<>();

    private final HikariDataSource pool;
    private final DataSource fenced;
    private final BlockingLockClient plain;
    private final BlockingLockClient locks;

    JdbcSubject(Environment environment, boolean hasGuard) {
        this.pool = environment.database().jdbcPool(Environment.POOL_SIZE);
        if (environment.database().server() == Server.MYSQL) {
            pool.setJdbcUrl(pool.getJdbcUrl().replace("jdbc:mariadb:", "jdbc:mysql:"));
        }
        JdbcFencingGuard guard = JdbcFencingGuard.create(pool, environment.options());
        this.fenced = guard.dataSource();
        this.plain = BlockingLockClient.create(environment.locks());
        this.locks = hasGuard ? plain.guard(guard) : plain;
    }

    @Override
    public Call call(Write write) {
        return Call.onThread(() -> run(write));
    }

    private void run(Write write) {
        Thread caller = Thread.currentThread();
        Runnable steps = () -> new BlockingSession(this::use, caller, this::run)
                .run(write.steps())
                .run();
        Runnable work = switch (write.mode()) {
            case FENCED, SHORT_WAIT, SHORT_LEASE, MINIMUM_HOLD, TRANSACTION -> () -> inTransaction(steps);
            case AUTO_COMMIT, UNFENCED, PLAIN -> steps;
        };
        locked(write.mode() == Mode.UNFENCED ? plain.unfenced() : locks, write.requests(), work);
    }

    private static void locked(BlockingLockClient client, List<LockRequest> requests, Runnable work) {
        if (requests.isEmpty()) {
            work.run();
        } else {
            client.runWithLock(requests.get(0), lease -> locked(client, requests.subList(1, requests.size()), work));
        }
    }

    /** A nested call joins the transaction, as it does with a transaction manager. */
    private void inTransaction(Runnable steps) {
        if (TRANSACTION.get() != null) {
            steps.run();
            return;
        }
        try (Connection connection = fenced.getConnection()) {
            connection.setAutoCommit(false);
            TRANSACTION.set(connection);
            steps.run();
            connection.commit();
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        } finally {
            TRANSACTION.remove();
        }
    }

    private void use(BlockingSession.Action action) throws SQLException {
        Connection current = TRANSACTION.get();
        if (current != null) {
            action.run(current);
            return;
        }
        try (Connection connection = fenced.getConnection()) {
            action.run(connection);
        }
    }

    @Override
    public void close() {
        pool.close();
    }
}
