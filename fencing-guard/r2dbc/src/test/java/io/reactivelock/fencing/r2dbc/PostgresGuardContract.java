package io.reactivelock.fencing.r2dbc;

import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** The contracts that JDBC and Vert.x run alike on PostgreSQL. Those that concern SQL run with a hostile schema. */
public abstract class PostgresGuardContract {
    protected final GuardPair<Database> plain;
    private final GuardPair<Database> hostile;

    protected PostgresGuardContract(GuardPair<Database> plain) {
        this.plain = plain;
        this.hostile = new GuardPair<>(plain.database(), HostileSchema.around(plain.driver()));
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
    class Upgrades extends GuardUpgradeContract {
        Upgrades() {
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
}
