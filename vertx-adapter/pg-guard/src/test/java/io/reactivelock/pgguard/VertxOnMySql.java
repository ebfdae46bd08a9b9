package io.reactivelock.pgguard;

import io.reactivelock.fencing.r2dbc.GuardPair;
import io.reactivelock.fencing.r2dbc.MySqlGuardContract;
import io.reactivelock.fencing.r2dbc.MySqlGuardDatabase;
import io.reactivelock.fencing.r2dbc.RoundTripContract;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.TestInstance;

/** The contracts on the MySQL client. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class VertxOnMySql extends MySqlGuardContract {
    private final MySqlExtension server;
    private GuardPair<MySqlGuardDatabase> pair;
    private VertxFencingMetrics metrics;

    VertxOnMySql(MySqlExtension server) {
        this.server = server;
    }

    @BeforeAll
    void open() {
        metrics = new VertxFencingMetrics();
        pair = new GuardPair<>(
                MySqlGuardDatabase.create(server.server(), MySqlDatabase::r2dbcMariadbUrl),
                VertxFencingSubject.onMySql(metrics));
    }

    @AfterAll
    void close() {
        metrics.vertx().close().await();
    }

    @Override
    protected GuardPair<MySqlGuardDatabase> pair() {
        return pair;
    }

    @Override
    protected RoundTripContract.Limits roundTrips() {
        return new RoundTripContract.Limits(1, 2, 3, 3, 3);
    }

    @Nested
    class VertxFeatures extends VertxContract<MySqlGuardDatabase> {
        VertxFeatures() {
            super(pair());
        }
    }

    @Nested
    class Handles extends VertxHandleContract<MySqlGuardDatabase> {
        Handles() {
            super(pair());
        }
    }
}
