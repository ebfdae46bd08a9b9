package io.reactivelock.chaos.fault;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.polling;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.RedisServer;
import io.reactivelock.testservers.internal.Jvm;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import reactor.core.publisher.Mono;

/** Two processes make opposing transfers among ten accounts, while they pause and Redis forgets their locks. */
@Tag("nightly")
@Timeout(value = 30, unit = TimeUnit.MINUTES)
class TransfersTest {
    private static final String TOTAL = "SELECT sum(balance)::bigint FROM account";
    private static final String COMMITTED = "SELECT count(*) / 2 FROM entry";
    private static final String WRONG_BALANCES = "SELECT count(*) FROM account"
            + " WHERE balance <> (SELECT sum(amount) FROM entry WHERE entry.account = account.id)";

    /** The number of transfers after which the next pause is due. */
    private static final int STEP = 500;

    private final RedisServer redis = RedisServer.start();
    private final PostgresServer postgres = PostgresServer.start();
    private final ConnectionFactory database = ConnectionFactories.get(postgres.r2dbcUrl());
    private final Connection connection = get(Mono.from(database.create()));
    private final List<Process> workers = new ArrayList<>();

    @AfterEach
    void stopEverything() {
        workers.forEach(Process::destroyForcibly);
        Mono.from(connection.close()).block(PATIENCE);
        postgres.close();
        redis.close();
    }

    @Test
    void lockAllAndWriteLosesNoMoneyAndNeverDeadlocks() throws IOException { // E15
        run(true, 10_000);

        assertThat(number(TOTAL)).isZero();
        assertThat(number(WRONG_BALANCES)).isZero();
    }

    @Test
    void controlWithoutFencingLosesUpdates() throws IOException {
        run(false, 4_000);

        assertThat(number(TOTAL)).isNotZero();
        assertThat(number(WRONG_BALANCES)).isPositive();
    }

    private void run(boolean isFenced, int transfers) throws IOException {
        R2dbcFencingGuard.create(database).createSchema().block(PATIENCE);
        TransferWorker.query(
                        connection,
                        "CREATE TABLE account (id int PRIMARY KEY, balance bigint); CREATE TABLE entry (account int,"
                                + " amount bigint); INSERT INTO account SELECT generate_series(0, "
                                + (TransferWorker.ACCOUNTS - 1) + "), 0")
                .blockLast(PATIENCE);
        for (int first : List.of(0, transfers / 2)) {
            workers.add(Jvm.running(TransferWorker.class)
                    .arguments(
                            redis.uri(),
                            postgres.r2dbcUrl(),
                            String.valueOf(isFenced),
                            String.valueOf(first),
                            String.valueOf(transfers / 2))
                    .start());
        }
        for (int done = STEP; done < transfers; done += STEP) {
            long due = done;
            polling().pollInterval(Duration.ofMillis(100)).until(() -> number(COMMITTED) >= due || hasFailed());
            ProcessSignals.stop(
                            TransferWorker.LEASE_TIME.plusSeconds(1),
                            workers.get(done / STEP % 2).pid())
                    .onErrorComplete(NotInjectedException.class) // this worker has already finished
                    .block(PATIENCE);
        }
        for (Process worker : workers) {
            assertThat(worker.onExit()).succeedsWithin(PATIENCE);
            assertThat(worker.exitValue()).isZero();
        }
        assertThat(number(COMMITTED)).isEqualTo(transfers);
    }

    private boolean hasFailed() {
        return workers.stream().anyMatch(worker -> !worker.isAlive() && worker.exitValue() != 0);
    }

    private long number(String query) {
        return get(TransferWorker.query(connection, query).single());
    }
}
