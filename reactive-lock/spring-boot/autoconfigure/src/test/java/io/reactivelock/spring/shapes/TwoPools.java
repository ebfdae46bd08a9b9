package io.reactivelock.spring.shapes;

import static io.reactivelock.Waiting.PATIENCE;

import com.zaxxer.hikari.HikariDataSource;
import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionFactoryMetadata;
import io.r2dbc.spi.Result;
import io.reactivelock.blocking.HeldLock;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.sql.SQLException;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.AbstractDataSource;
import org.springframework.r2dbc.core.DatabaseClient;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** An application on JDBC or R2DBC whose locked code uses {@code second}, a pool of one, even during startup. */
final class TwoPools implements AutoCloseable {
    static final String READ = "SELECT count(*) FROM plain";

    final R2dbcShop r2dbc = new R2dbcShop();
    final JdbcShop jdbc = new JdbcShop();
    private final Disposable.Swap secondPool = Disposables.swap();
    private @Nullable GenericApplicationContext beans;
    private volatile boolean hasStarted;
    volatile String setUp = "";

    enum Api {
        JDBC,
        R2DBC
    }

    /** How the second pool is set up. Only JDBC has a read-only flag. */
    enum Access {
        DEFAULT,
        FLAG,
        SESSION,
        /** Behind a router whose targets cannot be listed. It leads to the primary database during startup. */
        ROUTED
    }

    void start(Api api, Site main, Site second, Access access, String... properties) {
        start(api, main, second, access, more -> {}, properties);
    }

    void start(
            Api api,
            Site main,
            Site second,
            Access access,
            Consumer<GenericApplicationContext> more,
            String... properties) {
        setUp = access != Access.SESSION
                ? "SELECT 1"
                : "SET SESSION " + (second.isMySql() ? "" : "CHARACTERISTICS AS ") + "TRANSACTION READ ONLY";
        Consumer<GenericApplicationContext> common = more.andThen(context -> {
            beans = context;
            context.registerBean(LockBackend.class, () -> InMemoryLockBackend.create());
        });
        if (api == Api.JDBC) {
            HikariDataSource pool = jdbc.pool(second);
            pool.setReadOnly(access == Access.FLAG);
            pool.addDataSourceProperty("readOnlyPropagatesToServer", "false"); // for MariaDB's driver
            pool.setConnectionInitSql(setUp);
            pool.setMaximumPoolSize(1);
            jdbc.start(
                    common.andThen(context -> {
                        JdbcShop.primary(context, () -> jdbc.pool(main));
                        context.registerBean(
                                "second",
                                DataSource.class,
                                () -> access == Access.ROUTED ? new JdbcRouter(jdbc.pool(main), pool) : pool);
                    }),
                    properties);
        } else {
            ConnectionPool pool = new ConnectionPool(ConnectionPoolConfiguration.builder(R2dbcShop.driver(second))
                    .initialSize(0)
                    .maxSize(1)
                    .postAllocate(connection -> Flux.from(
                                    connection.createStatement(setUp).execute())
                            .flatMap(Result::getRowsUpdated)
                            .then())
                    .build());
            secondPool.update(pool);
            r2dbc.start(
                    common.andThen(context -> {
                        R2dbcShop.primary(context, () -> r2dbc.pool(main));
                        context.registerBean(
                                "second",
                                ConnectionFactory.class,
                                () -> access == Access.ROUTED ? new R2dbcRouter(r2dbc.pool(main), pool) : pool);
                    }),
                    properties);
        }
        hasStarted = true;
    }

    final class JdbcRouter extends AbstractDataSource {
        private final Supplier<DataSource> target;

        JdbcRouter(DataSource first, DataSource later) {
            target = () -> hasStarted ? later : first;
        }

        @Override
        public java.sql.Connection getConnection() throws SQLException {
            return target.get().getConnection();
        }

        @Override
        public java.sql.Connection getConnection(String user, String password) throws SQLException {
            return getConnection();
        }
    }

    final class R2dbcRouter implements ConnectionFactory {
        private final Supplier<ConnectionFactory> target;

        R2dbcRouter(ConnectionFactory first, ConnectionFactory later) {
            target = () -> hasStarted ? later : first;
        }

        @Override
        public Mono<Connection> create() {
            return Mono.defer(() -> Mono.from(target.get().create()));
        }

        @Override
        public ConnectionFactoryMetadata getMetadata() {
            return target.get().getMetadata();
        }
    }

    /**
     * Reads, and then runs a statement, under the lock of an item.
     *
     * @param overtaken the database in which the next holder arrives between the two, or null
     */
    void run(String sku, boolean inTransaction, @Nullable Site overtaken, String statement) {
        GenericApplicationContext context = Objects.requireNonNull(beans);
        if (context.getBean("second") instanceof DataSource pool) {
            JdbcShop.Sales sales = context.getBean(JdbcShop.Sales.class);
            Runnable work = () -> {
                new JdbcTemplate(pool).execute(READ);
                if (overtaken != null) {
                    overtaken.overtake(HeldLock.current().orElseThrow()).block(PATIENCE);
                }
                new JdbcTemplate(pool).execute(statement);
            };
            if (inTransaction) {
                sales.transactional(sku, work);
            } else {
                sales.locked(sku, work);
            }
            return;
        }
        R2dbcShop.Sales sales = context.getBean(R2dbcShop.Sales.class);
        DatabaseClient sql = DatabaseClient.create(context.getBean("second", ConnectionFactory.class));
        Mono<Void> overtake = overtaken == null
                ? Mono.empty()
                : FencingGuard.currentLease()
                        .publishOn(Schedulers.boundedElastic())
                        .flatMap(overtaken::overtake);
        Mono<Void> work =
                sql.sql(READ).then().then(overtake).then(sql.sql(statement).then());
        (inTransaction ? sales.transactional(sku, work) : sales.locked(sku, work)).block(PATIENCE);
    }

    @Override
    public void close() {
        jdbc.close();
        r2dbc.close();
        secondPool.dispose();
    }
}
