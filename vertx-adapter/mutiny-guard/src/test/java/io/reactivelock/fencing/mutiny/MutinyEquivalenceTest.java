package io.reactivelock.fencing.mutiny;

import io.reactivelock.FencingToken;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.internal.CallRunner;
import io.reactivelock.fencing.internal.LeaseLookup;
import io.reactivelock.fencing.internal.SqlGuard;
import io.reactivelock.fencing.r2dbc.EquivalenceContract;
import io.reactivelock.fencing.r2dbc.EquivalenceSubject;
import io.reactivelock.mutiny.MutinyLockClient;
import io.reactivelock.mutiny.internal.Bridge;
import io.reactivelock.pgguard.internal.ClientPool;
import io.reactivelock.testservers.MySqlDatabase;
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
import java.util.function.Function;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Mono;

@Tag("full")
class MutinyEquivalenceTest {
    @Nested
    class OnPostgres extends EquivalenceContract.WithContext {
        @RegisterExtension
        static final PostgresExtension SERVER = new PostgresExtension();

        @Override
        protected EquivalenceSubject openSubject() {
            return new Subject(Shop.onPostgres(SERVER.server()), true);
        }
    }

    @Nested
    @Tag("nightly")
    class OnMariaDb extends EquivalenceContract.WithContext {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MARIADB);

        @Override
        protected EquivalenceSubject openSubject() {
            return Subject.onMySql(SERVER.server().newDatabase());
        }
    }

    @Nested
    @Tag("nightly")
    class OnMySql extends EquivalenceContract.WithContext {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MYSQL);

        @Override
        protected EquivalenceSubject openSubject() {
            return Subject.onMySql(SERVER.server().newDatabase());
        }
    }

    private record Subject(Shop shop, Pool pool, Runnable closing, boolean isPostgres, FencingGuardOptions options)
            implements EquivalenceSubject {
        Subject(Shop shop, boolean isPostgres) {
            this(shop, shop.pool, shop::close, isPostgres, FencingGuardOptions.defaults());
        }

        static Subject onMySql(MySqlDatabase database) {
            return new Subject(new Shop(MySQLConnectOptions.fromUri(database.vertxUri())), false);
        }

        @Override
        public EquivalenceSubject with(FencingGuardOptions other) {
            return new Subject(shop, pool, closing, isPostgres, other);
        }

        @Override
        public TcpProxy newProxy() {
            return TcpProxy.to(shop.database.getHost(), shop.database.getPort());
        }

        @Override
        public EquivalenceSubject behind(TcpProxy proxy) {
            SqlConnectOptions copy = isPostgres
                    ? new PgConnectOptions((PgConnectOptions) shop.database)
                    : new MySQLConnectOptions((MySQLConnectOptions) shop.database);
            var distant = io.vertx.sqlclient.Pool.pool(
                    shop.vertx, copy.setHost(proxy.host()).setPort(proxy.port()), new PoolOptions().setMaxSize(1));
            return new Subject(shop, Pool.newInstance(distant), distant::close, isPostgres, options);
        }

        @Override
        public Mono<Void> withLock(LockClient locks, LockRequest request, Function<FencingToken, Mono<Void>> work) {
            return Bridge.mono(guard().<Void>withLock(
                            MutinyLockClient.create(locks), request, lease -> Bridge.uni(work.apply(lease.token()))));
        }

        @Override
        public Mono<Void> write(String resource, FencingToken token, Function<Transaction, Mono<Void>> work) {
            return Bridge.mono(guard().<Void>write(resource, token, connection -> run(work, connection)));
        }

        @Override
        public Mono<Void> lockAndWrite(LockClient locks, LockRequest request, Function<Transaction, Mono<Void>> work) {
            return Bridge.mono(guard().<Void>lockAndWrite(
                            MutinyLockClient.create(locks), request, connection -> run(work, connection)));
        }

        @Override
        public Mono<Void> advance(String resource, FencingToken token) {
            return Bridge.mono(guard().advance(resource, token));
        }

        /** The Mutiny guard has no methods for operators, so this calls the implementation that all guards share. */
        @Override
        public Mono<Boolean> fenceOff(String resource, long upTo) {
            ClientPool driver = new ClientPool(pool.getDelegate(), !isPostgres);
            return new SqlGuard<>(pool, new CallRunner<>(driver, options), LeaseLookup.IN_CONTEXT)
                    .fenceOff(resource, upTo);
        }

        @Override
        public boolean checksOuterLeases() {
            return true;
        }

        @Override
        public void execute(String sql) {
            Shop.await(Shop.ofDelegate(shop.pool, sql));
        }

        @Override
        public long number(String query) {
            return shop.number(query);
        }

        @Override
        public void close() {
            closing.run();
        }

        private MutinyFencingGuard guard() {
            return MutinyFencingGuard.create(pool, options);
        }

        private static Uni<Void> run(Function<Transaction, Mono<Void>> work, SqlConnection connection) {
            return Bridge.uni(work.apply(
                    sql -> Bridge.mono(Shop.ofDelegate(connection, sql)).then()));
        }
    }
}
