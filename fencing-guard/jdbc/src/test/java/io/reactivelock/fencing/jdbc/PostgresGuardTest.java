package io.reactivelock.fencing.jdbc;

import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.fencing.r2dbc.DurabilityContract;
import io.reactivelock.fencing.r2dbc.FailoverContract;
import io.reactivelock.fencing.r2dbc.GuardPair;
import io.reactivelock.fencing.r2dbc.HandleContract;
import io.reactivelock.fencing.r2dbc.PostgresGuardContract;
import io.reactivelock.fencing.r2dbc.RaceContract;
import io.reactivelock.fencing.r2dbc.RoundTripContract;
import io.reactivelock.fencing.r2dbc.WithLockContract;
import io.reactivelock.testservers.ReplyDelay;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/** The contracts on PostgreSQL's JDBC driver. */
@Tag("full")
@Tag("delayed")
class PostgresGuardTest extends PostgresGuardContract {
    PostgresGuardTest() {
        super(new GuardPair<>(Database.shared(), Driver.POSTGRESQL::subject));
    }

    /** Tests that wait for a real lease cost no further time beside others that wait for their replies. */
    static boolean hasTime() {
        return Boolean.getBoolean("reactivelock.long") || ReplyDelay.isSet();
    }

    @Nested
    @Tag("nightly")
    @EnabledIf(value = "io.reactivelock.fencing.jdbc.PostgresGuardTest#hasTime", disabledReason = "takes too long")
    class Locks extends WithLockContract.OnPostgres {
        Locks() {
            super(plain);
        }
    }

    @Nested
    @Tag("nightly")
    @EnabledIfSystemProperty(named = "reactivelock.long", matches = "true", disabledReason = "takes too long")
    class Races extends RaceContract<Database> {
        Races() {
            super(plain);
        }
    }

    @Nested
    @Tag("nightly")
    class RoundTrips extends RoundTripContract<Database> {
        RoundTrips() {
            super(plain, new Limits(1, 1, 3, 3, 4));
        }
    }

    @Nested
    @Tag("nightly")
    @EnabledIfSystemProperty(named = "reactivelock.long", matches = "true", disabledReason = "takes too long")
    class Standbys extends DurabilityContract {
        Standbys() {
            super(plain);
        }
    }

    @Nested
    @Tag("nightly")
    @EnabledIfSystemProperty(named = "reactivelock.long", matches = "true", disabledReason = "takes too long")
    class Failovers extends FailoverContract {
        Failovers() {
            super(plain);
        }
    }

    @Nested
    @Tag("nightly")
    class Handles extends HandleContract<Database> {
        Handles() {
            super(plain);
        }
    }
}
