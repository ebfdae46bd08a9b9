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

final class JdbcSubject implements Subject {
    private final HikariDataSource pool;
    private final DataSource fenced;
    private final BlockingLockClient plain;
    private final BlockingLockClient locks;

    JdbcSubject(Environment environment, boolean hasGuard) {
        this.pool = environment.database().jdbcPool(Environment.POOL_SIZE);
        if (environment.database().server() == Server.MYSQL) {
            pool.setJdbcUrl(pool.getJdbcUrl().replace("jdbc:mariadb:", "jdbc:mysql:") + "&sslMode=DISABLED");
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
        locked(write, write.requests(), () -> {
            try (Connection connection = fenced.getConnection()) {
                if (write.mode() == Mode.PLAIN || write.mode() == Mode.UNFENCED) {
                    new BlockingSession(connection, caller, this::run)
                            .run(write.steps())
                            .run();
                } else {
                    connection.setAutoCommit(false);
                    inTransaction(write, connection, caller);
                    connection.commit();
                }
            } catch (SQLException e) {
                throw new IllegalStateException(e);
            }
        });
    }

    /** A nested call joins the transaction, as it does with a transaction manager. */
    private void inTransaction(Write write, Connection connection, Thread caller) {
        new BlockingSession(
                        connection,
                        caller,
                        nested -> locked(nested, nested.requests(), () -> inTransaction(nested, connection, caller)))
                .run(write.steps())
                .run();
    }

    private void locked(Write write, List<LockRequest> requests, Runnable work) {
        if (requests.isEmpty()) {
            work.run();
        } else {
            (write.mode() == Mode.UNFENCED ? plain.unfenced() : locks)
                    .runWithLock(requests.get(0), lease -> locked(write, requests.subList(1, requests.size()), work));
        }
    }

    @Override
    public void close() {
        pool.close();
    }
}
