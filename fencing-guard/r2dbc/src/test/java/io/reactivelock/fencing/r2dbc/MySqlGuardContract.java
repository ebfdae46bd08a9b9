package io.reactivelock.fencing.r2dbc;

import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** All contracts on one MySQL or MariaDB server with one driver. */
public abstract class MySqlGuardContract {
    protected abstract GuardPair<MySqlGuardDatabase> pair();

    protected abstract RoundTripContract.Limits roundTrips();

    @Nested
    class Advances extends AdvanceContract.OnMySql {
        Advances() {
            super(pair());
        }
    }

    @Nested
    class Cleanup extends CleanupContract.OnMySql {
        Cleanup() {
            super(pair());
        }
    }

    @Nested
    @Tag("nightly")
    class BulkAdvances extends BulkAdvanceContract<MySqlGuardDatabase> {
        BulkAdvances() {
            super(pair());
        }
    }

    @Nested
    class IndexConflicts extends MySqlIndexConflictContract {
        IndexConflicts() {
            super(pair());
        }
    }

    @Nested
    @Tag("nightly")
    class FencedOffTokens extends FenceOffContract<MySqlGuardDatabase> {
        FencedOffTokens() {
            super(pair());
        }
    }

    @Nested
    class Checks extends CheckContract.OnMySql {
        Checks() {
            super(pair());
        }
    }

    @Nested
    class Writes extends WriteContract.OnMySql {
        Writes() {
            super(pair());
        }
    }

    @Nested
    @Tag("nightly")
    class OneTimeWrites extends WriteOnceContract<MySqlGuardDatabase> {
        OneTimeWrites() {
            super(pair());
        }
    }

    @Nested
    class Updates extends UpdateContract.OnMySql {
        Updates() {
            super(pair());
        }
    }

    @Nested
    @Tag("nightly")
    class Locks extends WithLockContract<MySqlGuardDatabase> {
        Locks() {
            super(pair());
        }
    }

    @Nested
    class LocksAndWrites extends MySqlLockAndWriteContract {
        LocksAndWrites() {
            super(pair());
        }
    }

    @Nested
    @Tag("nightly")
    class Observers extends GuardObserverContract<MySqlGuardDatabase> {
        Observers() {
            super(pair());
        }
    }

    @Nested
    @Tag("nightly")
    class Borrows extends ConnectionsContract<MySqlGuardDatabase> {
        Borrows() {
            super(pair());
        }
    }

    @Nested
    @Tag("nightly")
    class Schemas extends VerifySchemaContract.OnMySql {
        Schemas() {
            super(pair());
        }
    }

    @Nested
    @Tag("nightly")
    class Silences extends SilenceContract<MySqlGuardDatabase> {
        Silences() {
            super(pair());
        }
    }

    @Nested
    @Tag("nightly")
    class Faults extends FaultsContract.OnMySql {
        Faults() {
            super(pair());
        }
    }

    @Nested
    @Tag("nightly")
    class Outcomes extends OutcomesContract.OnMySql {
        Outcomes() {
            super(pair());
        }
    }

    @Nested
    class EnforcedTables extends EnforceContract.OnMySql {
        EnforcedTables() {
            super(pair());
        }
    }

    @Nested
    @Tag("nightly")
    class ForeignTransactions extends ForeignTransactionContract<MySqlGuardDatabase> {
        ForeignTransactions() {
            super(pair());
        }
    }

    @Nested
    @Tag("nightly")
    class LateWork extends LateWorkContract<MySqlGuardDatabase> {
        LateWork() {
            super(pair());
        }
    }

    @Nested
    @Tag("nightly")
    class OneTimeOperations extends RunOnceContract.OnMySql {
        OneTimeOperations() {
            super(pair());
        }
    }

    @Nested
    @Tag("nightly")
    class Races extends RaceContract<MySqlGuardDatabase> {
        Races() {
            super(pair());
        }
    }

    @Nested
    @Tag("nightly")
    class RoundTrips extends RoundTripContract<MySqlGuardDatabase> {
        RoundTrips() {
            super(pair(), roundTrips());
        }
    }

    @Nested
    @Tag("nightly")
    class Takeovers extends MySqlTakeoverContract {
        Takeovers() {
            super(pair());
        }
    }

    @Nested
    @Tag("nightly")
    class OwnServers extends MySqlServersContract {
        OwnServers() {
            super(pair());
        }
    }
}
