package io.reactivelock.pgguard;

import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.fencing.r2dbc.DurabilityContract;
import io.reactivelock.fencing.r2dbc.FailoverContract;
import io.reactivelock.fencing.r2dbc.GuardPair;
import io.reactivelock.fencing.r2dbc.LockAndWriteContract;
import io.reactivelock.fencing.r2dbc.PostgresGuardContract;
import io.reactivelock.fencing.r2dbc.RaceContract;
import io.reactivelock.fencing.r2dbc.RoundTripContract;
import io.reactivelock.fencing.r2dbc.WithLockContract;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** The contracts on the PostgreSQL client. */
@Tag("full")
@Tag("delayed")
class VertxFencingGuardContractTest extends PostgresGuardContract {
    private static final VertxFencingMetrics METRICS = new VertxFencingMetrics();

    VertxFencingGuardContractTest() {
        super(new GuardPair<>(Database.shared(), VertxFencingSubject.onPostgres(METRICS)));
    }

    @AfterAll
    static void close() {
        METRICS.vertx().close().await();
    }

    @Nested
    @Tag("nightly")
    class Locks extends WithLockContract.OnPostgres {
        Locks() {
            super(plain);
        }
    }

    @Nested
    class LocksAndWrites extends LockAndWriteContract.OnPostgres {
        LocksAndWrites() {
            super(plain);
        }
    }

    @Nested
    @Tag("nightly")
    class Races extends RaceContract<Database> {
        Races() {
            super(plain);
        }
    }

    @Nested
    @Tag("nightly")
    class RoundTrips extends RoundTripContract<Database> {
        RoundTrips() {
            super(plain, new Limits(1, 1, 3, 3, 3));
        }
    }

    @Nested
    @Tag("nightly")
    class Standbys extends DurabilityContract {
        Standbys() {
            super(plain);
        }
    }

    @Nested
    @Tag("nightly")
    class Failovers extends FailoverContract {
        Failovers() {
            super(plain);
        }
    }

    @Nested
    @Tag("nightly")
    class VertxFeatures extends VertxContract<Database> {
        VertxFeatures() {
            super(plain);
        }
    }

    @Nested
    @Tag("nightly")
    class Handles extends VertxHandleContract<Database> {
        Handles() {
            super(plain);
        }
    }
}
