package io.reactivelock.pgguard;

import static io.reactivelock.pgguard.MySqlFixture.assertFails;
import static io.reactivelock.pgguard.MySqlFixture.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.testservers.GaleraCluster;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.MySqlServer;
import io.vertx.core.Future;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.Tuple;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The guard on MySQL, on a read-only server and on a cluster. */
@Tag("nightly")
class VertxMySqlNightlyTest {
    private static final String ADD = "UPDATE account SET amount = amount + 1 WHERE id = ?";

    @Nested
    class OnMySql extends MySqlGuardContract {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MYSQL);

        OnMySql() {
            super(SERVER.server());
        }
    }

    @Nested
    class OnAReplica {
        @RegisterExtension
        static final MySqlExtension OWN = MySqlExtension.ofOnesOwn();

        @Test
        @DisplayName("E18: a read-only server is transient for writes and for highestToken, and loses its connection")
        void leavesAReadOnlyServer() {
            try (MySqlServer server = MySqlServer.start();
                    MySqlFixture fixture = new MySqlFixture()) {
                Pool only = fixture.pool(fixture.prepared(server.newDatabase()), 1);
                VertxFencingGuard guard = VertxFencingGuard.create(only);
                FencingToken token = Database.token(1);
                await(guard.advance("a", token));
                server.root().execute("SET GLOBAL read_only = 1");

                List<Supplier<Future<?>>> calls = List.of(
                        () -> guard.highestToken("a"),
                        () -> guard.advance("a", token),
                        () -> guard.update("a", token, ADD, Tuple.of("a")),
                        () -> guard.write("a", token, tx -> Future.succeededFuture()));
                for (Supplier<Future<?>> call : calls) {
                    long before = session(only);
                    assertFails(call.get(), Kind.TRANSIENT, "read-only");
                    assertThat(session(only)).isNotEqualTo(before);
                }
            }
        }

        private long session(Pool pool) {
            return await(pool.query("SELECT CONNECTION_ID()").execute())
                    .iterator()
                    .next()
                    .getLong(0);
        }
    }

    @Nested
    class OnGalera {
        @RegisterExtension
        static final MySqlExtension GALERA = MySqlExtension.ofGalera();

        @Test
        @DisplayName("E1: on a cluster every write also writes its fence, so an advance on another node aborts it")
        void anAdvanceOnAnotherNodeWins() {
            try (GaleraCluster cluster = GaleraCluster.start();
                    MySqlFixture fixture = new MySqlFixture()) {
                List<MySqlDatabase> nodes = cluster.newDatabase();
                fixture.prepared(nodes.get(0)).execute("INSERT INTO account VALUES ('a', 0)");
                VertxFencingGuard one = VertxFencingGuard.create(fixture.pool(nodes.get(0), 1));
                VertxFencingGuard two = VertxFencingGuard.create(fixture.pool(nodes.get(1), 1));
                FencingToken token = Database.token(1);
                await(one.advance("a", token).compose(done -> one.update("a", token, ADD, Tuple.of("a"))));
                assertThat(nodes.get(0).execute("SELECT COUNT(check_until) FROM fencing_guard"))
                        .containsExactly("1");
                cluster.awaitReplication();

                Future<?> overtaken = one.write(
                        "a",
                        token,
                        tx -> tx.preparedQuery(ADD)
                                .execute(Tuple.of("a"))
                                .compose(written -> two.advance("a", Database.token(2))));

                assertFails(overtaken, Kind.TRANSIENT, "Deadlock");
                cluster.awaitReplication();
                assertThat(nodes.get(1).execute("SELECT amount FROM account")).containsExactly("1");
            }
        }
    }
}
