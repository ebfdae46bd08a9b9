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
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** The contracts over R2DBC. */
abstract class R2dbcOnMySql extends MySqlGuardContract {
    /** With one test instance for a whole class, JUnit would never run its tests side by side. */
    private static final Map<Class<?>, MySqlGuardDatabase> DATABASES = new ConcurrentHashMap<>();

    private final Supplier<MySqlServer> server;
    private final Function<MySqlDatabase, String> url;
    private final RoundTripContract.Limits roundTrips;

    R2dbcOnMySql(
            Supplier<MySqlServer> server, Function<MySqlDatabase, String> url, RoundTripContract.Limits roundTrips) {
        this.server = server;
        this.url = url;
        this.roundTrips = roundTrips;
    }

    @Override
    protected GuardPair<MySqlGuardDatabase> pair() {
        MySqlGuardDatabase database =
                DATABASES.computeIfAbsent(getClass(), test -> MySqlGuardDatabase.create(server.get(), url));
        return new GuardPair<>(database, R2dbcSubject::open);
    }

    @Override
    protected RoundTripContract.Limits roundTrips() {
        return roundTrips;
    }

    @Nested
    @Tag("nightly")
    class R2dbcFeatures extends R2dbcContract.OnMySql {
        R2dbcFeatures() {
            super(pair());
        }
    }

    @Nested
    @Tag("nightly")
    class Handles extends R2dbcHandleContract<MySqlGuardDatabase> {
        Handles() {
            super(pair());
        }
    }
}
