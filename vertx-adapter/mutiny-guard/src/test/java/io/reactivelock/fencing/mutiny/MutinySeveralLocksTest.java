package io.reactivelock.fencing.mutiny;

import static io.reactivelock.Waiting.PATIENCE;

import io.reactivelock.FencingToken;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.r2dbc.EnclosingRoundTrips;
import io.reactivelock.fencing.r2dbc.SeveralLocksContract;
import io.reactivelock.mutiny.MutinyLockClient;
import io.reactivelock.mutiny.internal.Bridge;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.PostgresExtension;
import io.reactivelock.testservers.TcpProxy;
import io.smallrye.mutiny.Uni;
import io.vertx.mutiny.sqlclient.Pool;
import io.vertx.mutiny.sqlclient.SqlConnection;
import io.vertx.mysqlclient.MySQLConnectOptions;
import io.vertx.pgclient.PgConnectOptions;
import io.vertx.sqlclient.PoolOptions;
import io.vertx.sqlclient.SqlConnectOptions;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Mono;

@Tag("full")
class MutinySeveralLocksTest {
    @Nested
    class OnPostgres extends OnMutiny {
        @RegisterExtension
        static final PostgresExtension SERVER = new PostgresExtension();

        @Override
        Shop openShop() {
            return Shop.onPostgres(SERVER.server());
        }
    }

    @Nested
    @Tag("nightly")
    class OnMariaDb extends OnMutiny {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MARIADB);

        @Override
        Shop openShop() {
            return new Shop(
                    MySQLConnectOptions.fromUri(SERVER.server().newDatabase().vertxUri()));
        }
    }

    abstract static class OnMutiny extends SeveralLocksContract.Cancellable {
        private Shop shop;

        abstract Shop openShop();

        @BeforeAll
        void createTheTable() {
            shop = openShop();
            Shop.await(Shop.ofDelegate(shop.pool, "CREATE TABLE log (resource varchar(100))"));
        }

        @AfterAll
        void closeTheShop() {
            shop.close();
        }

        @Test
        void roundTripsDoNotGrowWithTheEnclosingLocks() {
            try (TcpProxy link = TcpProxy.to(shop.database.getHost(), shop.database.getPort())) {
                SqlConnectOptions distant =
                        isPostgres() ? new PgConnectOptions(shop.database) : new MySQLConnectOptions(shop.database);
                Pool pool = Pool.newInstance(io.vertx.sqlclient.Pool.pool(
                        shop.vertx,
                        distant.setHost(link.host()).setPort(link.port()),
                        new PoolOptions().setMaxSize(1)));
                MutinyFencingGuard guard = MutinyFencingGuard.create(pool, PATIENT);
                LockClient locks = LockClient.create(InMemoryLockBackend.create());

                new EnclosingRoundTrips(
                                link,
                                lease -> Bridge.mono(guard.advance(lease.name(), lease.token())),
                                lease -> Bridge.mono(guard.write(
                                        lease.name(), lease.token(), tx -> Shop.ofDelegate(tx, "SELECT 1"))))
                        .assertAtMostTwoMoreThanUnderOneLock(locks);

                locks.close().block(PATIENCE);
            }
        }

        @Override
        protected Mono<String> lockAllAndWrite(
                LockClient locks, List<LockRequest> requests, Function<Transaction, Mono<String>> work) {
            Uni<String> call = shop.guard.lockAllAndWrite(
                    MutinyLockClient.create(locks), requests, connection -> Bridge.uni(work.apply(on(connection))));
            return Bridge.mono(shop.<String>request(() -> call));
        }

        private static Transaction on(SqlConnection connection) {
            return sql -> Bridge.mono(Shop.ofDelegate(connection, sql))
                    .flatMapIterable(rows -> rows)
                    .map(row -> String.valueOf(row.getValue(row.size() - 1)))
                    .singleOrEmpty();
        }

        @Override
        protected Mono<Void> advance(String resource, FencingToken token) {
            return Bridge.mono(shop.guard.advance(resource, token));
        }

        @Override
        protected long number(String query) {
            return shop.number(query);
        }

        @Override
        protected boolean isPostgres() {
            return shop.database instanceof PgConnectOptions;
        }
    }
}
