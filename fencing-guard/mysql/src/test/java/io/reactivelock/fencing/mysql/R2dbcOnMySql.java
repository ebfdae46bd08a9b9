package io.reactivelock.fencing.mysql;

import io.reactivelock.fencing.r2dbc.GuardPair;
import io.reactivelock.fencing.r2dbc.MySqlGuardContract;
import io.reactivelock.fencing.r2dbc.MySqlGuardDatabase;
import io.reactivelock.fencing.r2dbc.R2dbcContract;
import io.reactivelock.fencing.r2dbc.R2dbcHandleContract;
import io.reactivelock.fencing.r2dbc.R2dbcSubject;
import io.reactivelock.fencing.r2dbc.RoundTripContract;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlServer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.TestInstance;

/** The contracts over R2DBC. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class R2dbcOnMySql extends MySqlGuardContract {
    private final Supplier<MySqlServer> server;
    private final Function<MySqlDatabase, String> url;
    private final RoundTripContract.Limits roundTrips;
    private MySqlGuardDatabase database;

    R2dbcOnMySql(
            Supplier<MySqlServer> server, Function<MySqlDatabase, String> url, RoundTripContract.Limits roundTrips) {
        this.server = server;
        this.url = url;
        this.roundTrips = roundTrips;
    }

    @BeforeAll
    void createDatabase() {
        database = MySqlGuardDatabase.create(server.get(), url);
    }

    @Override
    protected GuardPair<MySqlGuardDatabase> pair() {
        return new GuardPair<>(database, R2dbcSubject::open);
    }

    @Override
    protected RoundTripContract.Limits roundTrips() {
        return roundTrips;
    }

    @Nested
    class R2dbcFeatures extends R2dbcContract.OnMySql {
        R2dbcFeatures() {
            super(pair());
        }
    }

    @Nested
    class Handles extends R2dbcHandleContract<MySqlGuardDatabase> {
        Handles() {
            super(pair());
        }
    }
}
