package io.reactivelock.fencing.jdbc;

import io.reactivelock.fencing.r2dbc.AdvanceContract;
import io.reactivelock.fencing.r2dbc.BulkAdvanceContract;
import io.reactivelock.fencing.r2dbc.CheckContract;
import io.reactivelock.fencing.r2dbc.CleanupContract;
import io.reactivelock.fencing.r2dbc.ConnectionsContract;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.fencing.r2dbc.DurabilityContract;
import io.reactivelock.fencing.r2dbc.EnforceContract;
import io.reactivelock.fencing.r2dbc.FailoverContract;
import io.reactivelock.fencing.r2dbc.FaultsContract;
import io.reactivelock.fencing.r2dbc.FenceOffContract;
import io.reactivelock.fencing.r2dbc.FenceRowsContract;
import io.reactivelock.fencing.r2dbc.ForeignTransactionContract;
import io.reactivelock.fencing.r2dbc.GuardObserverContract;
import io.reactivelock.fencing.r2dbc.GuardPair;
import io.reactivelock.fencing.r2dbc.GuardUpgradeContract;
import io.reactivelock.fencing.r2dbc.HandleContract;
import io.reactivelock.fencing.r2dbc.HostileSchema;
import io.reactivelock.fencing.r2dbc.LateWorkContract;
import io.reactivelock.fencing.r2dbc.OutcomesContract;
import io.reactivelock.fencing.r2dbc.RaceContract;
import io.reactivelock.fencing.r2dbc.RoundTripContract;
import io.reactivelock.fencing.r2dbc.RowFenceContract;
import io.reactivelock.fencing.r2dbc.RunOnceContract;
import io.reactivelock.fencing.r2dbc.SchemaRightsContract;
import io.reactivelock.fencing.r2dbc.SilenceContract;
import io.reactivelock.fencing.r2dbc.UpdateContract;
import io.reactivelock.fencing.r2dbc.VerifySchemaContract;
import io.reactivelock.fencing.r2dbc.WithLockContract;
import io.reactivelock.fencing.r2dbc.WriteContract;
import io.reactivelock.fencing.r2dbc.WriteOnceContract;
import io.reactivelock.testservers.ReplyDelay;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/** The contracts on PostgreSQL's JDBC driver. The contracts that concern SQL run with a hostile schema. */
@Tag("full")
@Tag("delayed")
class PostgresGuardTest {
    private final GuardPair<Database> plain = new GuardPair<>(Database.shared(), Driver.POSTGRESQL::subject);
    private final GuardPair<Database> hostile = new GuardPair<>(plain.database(), HostileSchema.around(plain.driver()));

    /** Tests that wait for a real lease cost no further time beside others that wait for their replies. */
    static boolean hasTime() {
        return Boolean.getBoolean("reactivelock.long") || ReplyDelay.isSet();
    }

    @Nested
    class Advances extends AdvanceContract.OnPostgres {
        Advances() {
            super(hostile);
        }
    }

    @Nested
    class Cleanup extends CleanupContract.OnPostgres {
        Cleanup() {
            super(hostile);
        }
    }

    @Nested
    @Tag("nightly")
    class BulkAdvances extends BulkAdvanceContract.OnPostgres {
        BulkAdvances() {
            super(hostile);
        }
    }

    @Nested
    @Tag("nightly")
    class FencedOffTokens extends FenceOffContract.OnPostgres {
        FencedOffTokens() {
            super(hostile);
        }
    }

    @Nested
    class Checks extends CheckContract.OnPostgres {
        Checks() {
            super(hostile);
        }
    }

    @Nested
    class Writes extends WriteContract.OnPostgres {
        Writes() {
            super(hostile);
        }
    }

    @Nested
    @Tag("nightly")
    class OneTimeWrites extends WriteOnceContract<Database> {
        OneTimeWrites() {
            super(hostile);
        }
    }

    @Nested
    class Updates extends UpdateContract.OnPostgres {
        Updates() {
            super(hostile);
        }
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
    class Observers extends GuardObserverContract<Database> {
        Observers() {
            super(plain);
        }
    }

    @Nested
    @Tag("nightly")
    class Borrows extends ConnectionsContract<Database> {
        Borrows() {
            super(plain);
        }
    }

    @Nested
    @Tag("nightly")
    class Schemas extends VerifySchemaContract.OnPostgres {
        Schemas() {
            super(hostile);
        }
    }

    @Nested
    @Tag("nightly")
    class Silences extends SilenceContract<Database> {
        Silences() {
            super(plain);
        }
    }

    @Nested
    @Tag("nightly")
    class Faults extends FaultsContract.OnPostgres {
        Faults() {
            super(plain);
        }
    }

    @Nested
    @Tag("nightly")
    class Outcomes extends OutcomesContract.OnPostgres {
        Outcomes() {
            super(plain);
        }
    }

    @Nested
    @Tag("nightly")
    class FencesInRows extends RowFenceContract.OnPostgres {
        FencesInRows() {
            super(hostile);
        }
    }

    @Nested
    class EnforcedTables extends EnforceContract.OnPostgres {
        EnforcedTables() {
            super(hostile);
        }
    }

    @Nested
    @Tag("nightly")
    class ForeignTransactions extends ForeignTransactionContract<Database> {
        ForeignTransactions() {
            super(plain);
        }
    }

    @Nested
    @Tag("nightly")
    class LateWork extends LateWorkContract<Database> {
        LateWork() {
            super(plain);
        }
    }

    @Nested
    @Tag("nightly")
    class OneTimeOperations extends RunOnceContract<Database> {
        OneTimeOperations() {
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
    class Upgrades extends GuardUpgradeContract {
        Upgrades() {
            super(plain);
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
    class FenceRows extends FenceRowsContract {
        FenceRows() {
            super(plain);
        }
    }

    @Nested
    @Tag("nightly")
    class SchemaRights extends SchemaRightsContract {
        SchemaRights() {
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
