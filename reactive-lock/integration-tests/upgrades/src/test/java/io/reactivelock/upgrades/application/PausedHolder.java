package io.reactivelock.upgrades.application;

import static io.reactivelock.upgrades.application.Scenario.PATIENCE;
import static io.reactivelock.upgrades.application.Scenario.await;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import reactor.core.publisher.Mono;

/**
 * Inserts an account in the application's own transaction, and pauses before the commit. Its locks are in memory, so it
 * never learns that another process has taken over, and only the guard can stop it. The arguments are the JDBC URL and
 * the account's name. The process creates the file {@link #PAUSED}, and commits once that has been deleted.
 */
public final class PausedHolder {
    public static final String PAUSED = "paused";

    private PausedHolder() {}

    public static void main(String[] arguments) throws Exception {
        LockClient locks = LockClient.create(InMemoryLockBackend.create());
        LockRequest request =
                LockRequest.of(Scenario.RESOURCE).leaseTime(Duration.ofHours(1)).waitTime(PATIENCE);
        try (HikariDataSource pool = new HikariDataSource()) {
            pool.setJdbcUrl(arguments[0]);
            JdbcFencingGuard guard = JdbcFencingGuard.create(pool, SqlApplication.OPTIONS);
            BlockingLockClient.create(locks).guard(guard).runWithLock(request, lease -> {
                try (Connection connection = guard.dataSource().getConnection();
                        Statement statement = connection.createStatement()) {
                    connection.setAutoCommit(false);
                    statement.executeUpdate("INSERT INTO account VALUES ('" + arguments[1] + "')");
                    pause(Files.createFile(Path.of(PAUSED)));
                    connection.commit();
                }
            });
            System.out.println("committed");
        } catch (StaleTokenException e) {
            System.out.println("rejected: " + e);
        } finally {
            await(locks.close());
        }
    }

    private static void pause(Path file) {
        await(Mono.fromCallable(() -> Files.notExists(file))
                .filter(isResumed -> isResumed)
                .repeatWhenEmpty(attempts -> attempts.delayElements(Duration.ofMillis(10))));
    }
}
