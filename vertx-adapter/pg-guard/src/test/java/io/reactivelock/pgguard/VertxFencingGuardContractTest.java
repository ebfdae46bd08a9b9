package io.reactivelock.pgguard;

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
import io.reactivelock.fencing.r2dbc.HostileSchema;
import io.reactivelock.fencing.r2dbc.LateWorkContract;
import io.reactivelock.fencing.r2dbc.LockAndWriteContract;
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
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** The contracts on the PostgreSQL client. The contracts that concern SQL run with a hostile schema. */
@Tag("full")
@Tag("delayed")
class VertxFencingGuardContractTest {
    private static final VertxFencingMetrics METRICS = new VertxFencingMetrics();

    private final GuardPair<Database> plain =
            new GuardPair<>(Database.shared(), VertxFencingSubject.onPostgres(METRICS));
    private final GuardPair<Database> hostile = new GuardPair<>(plain.database(), HostileSchema.around(plain.driver()));

    @AfterAll
    static void close() {
        METRICS.vertx().close().await();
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
    class Upgrades extends GuardUpgradeContract {
        Upgrades() {
            super(plain);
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
