package io.reactivelock.fencing.mysql;

import io.reactivelock.fencing.r2dbc.CheckContract;
import io.reactivelock.fencing.r2dbc.EnforceContract;
import io.reactivelock.fencing.r2dbc.GuardPair;
import io.reactivelock.fencing.r2dbc.MySqlGuardDatabase;
import io.reactivelock.fencing.r2dbc.R2dbcSubject;
import io.reactivelock.fencing.r2dbc.UpdateContract;
import io.reactivelock.fencing.r2dbc.WriteContract;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.MySqlServer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The contracts of the writes on a MariaDB with unusual settings. {@link OtherDriversTest} has the long form. */
@Tag("nightly")
class MariaDbSettingsTest {
    @RegisterExtension
    static final MySqlExtension INSTALLED = MySqlExtension.ofOnesOwn(MySqlFlavour.MARIADB);

    private static MySqlGuardDatabase database;

    static MySqlServer start() {
        return MySqlServer.start(
                MySqlFlavour.MARIADB,
                "--sql-mode=ORACLE,EMPTY_STRING_IS_NULL,TRADITIONAL,NO_BACKSLASH_ESCAPES,ONLY_FULL_GROUP_BY",
                "--character-set-server=latin1",
                "--default-time-zone=+02:00",
                "--transaction-isolation=READ-COMMITTED",
                "--innodb-snapshot-isolation=1");
    }

    @BeforeAll
    static void open() {
        database = MySqlGuardDatabase.create(start(), MySqlDatabase::r2dbcMariadbUrl);
    }

    @AfterAll
    static void close() {
        database.server().close();
    }

    private static GuardPair<MySqlGuardDatabase> pair() {
        return new GuardPair<>(database, R2dbcSubject::open);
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
    class Updates extends UpdateContract.OnMySql {
        Updates() {
            super(pair());
        }
    }

    @Nested
    class EnforcedTables extends EnforceContract.OnMySql {
        EnforcedTables() {
            super(pair());
        }
    }
}
