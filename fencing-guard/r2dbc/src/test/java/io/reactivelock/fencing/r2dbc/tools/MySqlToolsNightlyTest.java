package io.reactivelock.fencing.r2dbc.tools;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.spi.ConnectionFactories;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.fencing.r2dbc.Outcome;
import io.reactivelock.testservers.GaleraCluster;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Mono;

/** The tools on the other pairs of server and driver, the cancels on all of them, and a cluster. */
@Tag("nightly")
class MySqlToolsNightlyTest {
    abstract static class WithCancels extends MySqlToolsContract {
        @Nested
        class OfCancels extends CancelContract {
            OfCancels() {
                super(database());
            }
        }
    }

    @Nested
    class MariaDbWithMySqlDriver extends WithCancels {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MARIADB);

        @Override
        MySqlToolDatabase database() {
            return MySqlToolDatabase.on(SERVER.server(), MySqlDatabase::r2dbcMysqlUrl);
        }
    }

    @Nested
    class MariaDbWithPreparedStatements extends WithCancels {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MARIADB);

        @Override
        MySqlToolDatabase database() {
            return MySqlToolDatabase.on(
                    SERVER.server(), database -> database.r2dbcMariadbUrl() + "&useServerPrepStmts=true");
        }
    }

    @Nested
    class MySqlWithMySqlDriver extends WithCancels {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MYSQL);

        @Override
        MySqlToolDatabase database() {
            return MySqlToolDatabase.on(SERVER.server(), MySqlDatabase::r2dbcMysqlUrl);
        }
    }

    @Nested
    class MySqlWithMariaDbDriver extends WithCancels {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MYSQL);

        @Override
        MySqlToolDatabase database() {
            return MySqlToolDatabase.on(SERVER.server(), MySqlDatabase::r2dbcMariadbUrl);
        }
    }

    @Nested
    class OnGalera {
        @RegisterExtension
        static final MySqlExtension GALERA = MySqlExtension.ofGalera();

        @Test
        @DisplayName("T1: of two holders of one name on two nodes, only one commits")
        void onlyOneHolderCommits() {
            try (GaleraCluster cluster = GaleraCluster.start()) {
                List<MySqlDatabase> nodes = cluster.newDatabase();
                MySqlToolDatabase.prepared(nodes.get(0), MySqlDatabase::r2dbcMariadbUrl);
                cluster.awaitReplication();
                TransactionLock one = TransactionLock.create(
                        ConnectionFactories.get(nodes.get(0).r2dbcMariadbUrl()));
                TransactionLock two = TransactionLock.create(
                        ConnectionFactories.get(nodes.get(1).r2dbcMariadbUrl()));
                Mono<Void> second =
                        two.withLock("room", it -> Database.run(it, "INSERT INTO account VALUES ('two', 1, 0)"));

                Outcome.of(one.withLock(
                                "room",
                                it -> Database.run(it, "INSERT INTO account VALUES ('one', 1, 0)")
                                        .then(second)))
                        .expectErrorSatisfies(e -> ToolScenarios.assertKind(e, Kind.TRANSIENT))
                        .verify(PATIENCE);
                cluster.awaitReplication();
                assertThat(nodes.get(0).execute("SELECT id FROM account")).containsExactly("two");
            }
        }
    }
}
