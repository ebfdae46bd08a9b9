package io.reactivelock.fencing.jdbc;

import io.reactivelock.fencing.r2dbc.GuardPair;
import io.reactivelock.fencing.r2dbc.HandleContract;
import io.reactivelock.fencing.r2dbc.MySqlGuardContract;
import io.reactivelock.fencing.r2dbc.MySqlGuardDatabase;
import io.reactivelock.fencing.r2dbc.RoundTripContract;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.TestInstance;

/** The contracts on a driver for MySQL or MariaDB. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class JdbcOnMySql extends MySqlGuardContract {
    private final MySqlExtension server;
    private final Driver driver;
    private GuardPair<MySqlGuardDatabase> pair;

    JdbcOnMySql(MySqlExtension server, Driver driver) {
        this.server = server;
        this.driver = driver;
    }

    @BeforeAll
    void open() {
        pair = new GuardPair<>(
                MySqlGuardDatabase.create(server.server(), MySqlDatabase::r2dbcMariadbUrl), driver::subject);
    }

    @Override
    protected GuardPair<MySqlGuardDatabase> pair() {
        return pair;
    }

    @Override
    protected RoundTripContract.Limits roundTrips() {
        // Connector/J asks before each write whether the session is read-only
        int trips = driver == Driver.CONNECTOR_J ? 4 : 3;
        return new RoundTripContract.Limits(1, trips, trips, trips, trips);
    }

    @Nested
    class Handles extends HandleContract<MySqlGuardDatabase> {
        Handles() {
            super(pair());
        }
    }
}
