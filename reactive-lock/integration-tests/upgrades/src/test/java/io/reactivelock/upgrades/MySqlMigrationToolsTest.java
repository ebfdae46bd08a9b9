package io.reactivelock.upgrades;

import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.MySqlServer;
import io.reactivelock.upgrades.application.MySqlApplication;
import io.reactivelock.upgrades.application.SqlApplication;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class MySqlMigrationToolsTest {
    abstract static class OnServer extends MigrationToolsContract {
        private final MySqlServer server;
        MySqlDatabase database;

        OnServer(MySqlServer server) {
            super(
                    "endDelimiter='//' stripComments='true'",
                    "mysql/reactive_lock.sql",
                    "mysql/reactive_lock_permits.sql",
                    "mysql/reactive_lock_notes.sql",
                    "mysql/reactive_lock_revoke.sql",
                    "fencing/mysql/fencing_guard.sql");
            this.server = server;
        }

        @Override
        void reset() {
            database = server.newDatabase();
        }

        /** A procedure keeps the mode of its creation, so the scripts must not depend on that of the session. */
        @Override
        String jdbcUrl() {
            String mode = server.flavour() == MySqlFlavour.MARIADB ? "EMPTY_STRING_IS_NULL" : "NO_BACKSLASH_ESCAPES";
            return database.jdbcUrl() + "&sessionVariables=sql_mode=" + mode;
        }

        @Override
        SqlApplication open() {
            return new MySqlApplication(List.of(database.r2dbcMariadbUrl(), database.vertxUri()));
        }

        @Override
        List<String> definitions() {
            return new MySqlTables(database).definitions();
        }
    }

    @Nested
    class OnMariaDb extends OnServer {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MARIADB);

        OnMariaDb() {
            super(SERVER.server());
        }

        /** Prefers the client that {@code .ci/mariadb} unpacks beside its server. */
        @Test
        void theClientRunsTheScriptsInTheModeOracle() throws Exception {
            String fetched = System.getenv("REACTIVELOCK_MARIADB_EXECUTABLE");
            assertRunsTheScripts(
                    fetched == null
                            ? "mariadb"
                            : Path.of(fetched).resolveSibling("../bin/mariadb").toString(),
                    "--no-defaults",
                    "--protocol=tcp",
                    "--host=" + database.host(),
                    "--port=" + database.port(),
                    "--user=" + database.username(),
                    "--password=" + database.password(),
                    "--init-command=SET sql_mode = ORACLE",
                    database.name());
        }
    }

    @Nested
    @Tag("nightly")
    class OnMySql extends OnServer {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MYSQL);

        OnMySql() {
            super(SERVER.server());
        }
    }
}
