package variants;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.quarkus.test.QuarkusUnitTest;
import io.quarkus.test.common.QuarkusTestResource;
import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.blocking.HeldLock;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.quarkus.Locked;
import jakarta.annotation.Priority;
import jakarta.enterprise.event.Event;
import jakarta.enterprise.event.Observes;
import jakarta.enterprise.event.Startup;
import jakarta.enterprise.event.TransactionPhase;
import jakarta.inject.Inject;
import jakarta.inject.Singleton;
import jakarta.transaction.Transactional;
import jakarta.transaction.Transactional.TxType;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Keeps the locks and the data in one database, without Redis or Hibernate. */
@QuarkusTestResource(value = DatabaseOnly.class, restrictToAnnotatedClass = true)
class JdbcOnlyTest {
    @RegisterExtension
    static final QuarkusUnitTest APPLICATION =
            Applications.with("agroal", "jdbc-postgresql").overrideConfigKey("reactive-lock.fencing.cleanup-age", "1h");

    @Singleton
    static class Ledger {
        @Locked("ledger:{id}")
        @Transactional
        Object transaction(int id, Callable<?> work) throws Exception {
            return work.call();
        }

        @Locked("ledger:all")
        Object autoCommit(Callable<?> work) throws Exception {
            return work.call();
        }

        @Locked(value = "ledger:mail", fenced = false)
        String mail() {
            return "sent";
        }

        @Transactional(TxType.REQUIRES_NEW)
        Object newTransaction(Callable<?> work) throws Exception {
            return work.call();
        }

        void afterCommit(@Observes(during = TransactionPhase.AFTER_SUCCESS) Runnable task) {
            task.run();
        }

        /** Stands for a migration and an earlier run, so it precedes the library's startup. */
        void migrate(@Observes @Priority(-100) Startup event, DataSource pool) throws SQLException {
            JdbcFencingGuard guard = JdbcFencingGuard.create(pool);
            guard.createSchema();
            guard.advance("old", new FencingToken(1, new Holder(1, 1))).block();
            guard.advance("young", new FencingToken(2, new Holder(1, 2))).block();
            try (Connection connection = pool.getConnection();
                    Statement sql = connection.createStatement()) {
                sql.execute("UPDATE fencing_guard SET advanced_at = now() - interval '2 hours' WHERE token < 2");
                sql.execute("CREATE TABLE entry (id int)");
            }
        }
    }

    @Inject
    Ledger ledger;

    @Inject
    DataSource pool;

    @Inject
    JdbcFencingGuard guard;

    @Inject
    Event<Runnable> events;

    @Test
    void runsAnUnfencedMethodAfterACommit() throws Exception {
        assertThat(afterCommit(ledger::mail)).succeedsWithin(Duration.ZERO).isEqualTo("sent");
    }

    @Test
    void rejectsAFencedMethodThatWouldJoinAnEndedTransaction() throws Exception {
        assertThat(afterCommit(() -> ledger.transaction(5, () -> insert(5))))
                .failsWithin(Duration.ZERO)
                .withThrowableThat()
                .withMessageContaining("REQUIRES_NEW");
        assertThat(count(5)).isEqualTo("0");
    }

    @Test
    void acceptsAReadOnlyTransaction() throws Exception {
        Callable<Object> readOnly = () -> ledger.newTransaction(
                () -> Applications.query(pool, "SELECT set_config('transaction_read_only', 'on', true)"));

        assertThat(ledger.transaction(6, readOnly)).isEqualTo("on");
    }

    @Test
    void acceptsAnExplicitCheck() throws Exception {
        ledger.transaction(8, () -> {
            try (Connection connection = pool.getConnection()) {
                guard.check(
                        connection, "ledger:8", HeldLock.current().orElseThrow().token());
            }
            return insert(8);
        });

        assertThat(count(8)).isEqualTo("1");
    }

    @Test
    void commitsAndRethrowsACheckedException() throws SQLException {
        IOException failure = new IOException("declined");
        Callable<?> failing = () -> {
            insert(3);
            throw failure;
        };

        assertThatThrownBy(() -> ledger.transaction(3, failing)).isSameAs(failure);
        assertThat(count(3)).isEqualTo("1");
    }

    @Test
    void commitsAnAutoCommitStatement() throws Exception {
        ledger.autoCommit(() -> insert(4));

        assertThat(count(4)).isEqualTo("1");
    }

    @Test
    void deletesOldFences() throws Exception {
        ledger.transaction(7, () -> insert(7));

        await().atMost(Applications.PATIENCE)
                .until(() -> guard.highestToken("old").blockOptional().isEmpty());

        assertThat(guard.highestToken("young").blockOptional()).isPresent();
    }

    private Future<Object> afterCommit(Callable<Object> work) throws Exception {
        FutureTask<Object> task = new FutureTask<>(work);
        ledger.newTransaction(Executors.callable(() -> events.fire(task::run)));
        return task;
    }

    private String insert(int id) throws SQLException {
        return Applications.query(pool, "INSERT INTO entry VALUES (" + id + ") RETURNING id");
    }

    private String count(int id) throws SQLException {
        return Applications.query(pool, "SELECT count(*) FROM entry WHERE id = " + id);
    }
}
