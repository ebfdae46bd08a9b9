package io.reactivelock.spring.shapes;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionFactoryMetadata;
import io.r2dbc.spi.ConnectionMetadata;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spring.locked.AdvanceLog;
import io.reactivelock.spring.shapes.TwoPools.Access;
import io.reactivelock.spring.shapes.TwoPools.Api;
import io.reactivelock.spring.shapes.UnfencedMethodsTest.Reactive;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.sql.CallableStatement;
import java.sql.Connection;
import java.sql.Types;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.assertj.core.api.AbstractThrowableAssert;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.boot.ApplicationRunner;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import reactor.core.publisher.Mono;

/** A pool that cannot be fenced serves a lock holder's reads, and rejects its writes. (E23) */
@Tag("full")
class UnfencedPoolsTest {

    private static final String NO_SCHEMA = "reactive-lock.fencing.initialize-schema=never";

    @AutoClose
    private final JdbcShop shop = new JdbcShop();

    @AutoClose
    private final TwoPools twoPools = new TwoPools();

    private final Site main = Site.shared("main");
    private final String sku = Site.newSku();

    @Test
    void rejectsAMissingSchemaOnR2dbcWithLazyInitialization() {
        assertFails(onR2dbc(Site.create(), Reactive.class), NO_SCHEMA, "spring.main.lazy-initialization=true")
                .hasMessageContaining("run createSchema()");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void rejectsOnlyTheWritesToAnUnsupportedDatabase(boolean inTransaction, @TempDir Path folder) {
        try (HikariDataSource other = DevelopmentTest.h2OnDisk(folder)) {
            shop.start(beans -> {
                JdbcShop.primary(beans, () -> other);
                beans.registerBean(LockBackend.class, () -> InMemoryLockBackend.create());
            });
            shop.sql().execute("CREATE TABLE sale (units int)");
            BiConsumer<String, Runnable> locked = inTransaction ? shop.sales()::transactional : shop.sales()::locked;
            Runnable findsNoSale = () ->
                    assertThat(shop.sql().queryForList("SELECT * FROM sale")).isEmpty();

            assertThatThrownBy(() -> locked.accept(sku, () -> shop.sql().update("INSERT INTO sale VALUES (1)")))
                    .hasStackTraceContaining("cannot protect a write to the pool 'dataSource': the guard needs");
            locked.accept(sku, findsNoSale);
        }
    }

    /** Returns a driver whose factory and connections report a product that the guard does not support. */
    private static ConnectionFactory asOtherProduct(Site site) {
        ConnectionFactory driver = R2dbcShop.driver(site);
        ConnectionMetadata metadata = new ConnectionMetadata() {
            @Override
            public String getDatabaseProductName() {
                return "Oracle Database";
            }

            @Override
            public String getDatabaseVersion() {
                return "23";
            }
        };
        return new ConnectionFactory() {
            @Override
            public Mono<io.r2dbc.spi.Connection> create() {
                return Mono.from(driver.create()).map(connection -> (io.r2dbc.spi.Connection) Proxy.newProxyInstance(
                        getClass().getClassLoader(),
                        new Class<?>[] {io.r2dbc.spi.Connection.class},
                        (self, method, arguments) -> method.getName().equals("getMetadata")
                                ? metadata
                                : AopUtils.invokeJoinpointUsingReflection(connection, method, arguments)));
            }

            @Override
            public ConnectionFactoryMetadata getMetadata() {
                return metadata::getDatabaseProductName;
            }
        };
    }

    private Consumer<GenericApplicationContext> onOtherProduct(Site site) {
        return beans -> {
            R2dbcShop.primary(beans, () -> twoPools.r2dbc.pool(asOtherProduct(site)));
            beans.registerBean(LockBackend.class, () -> InMemoryLockBackend.create());
        };
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void rejectsOnlyTheWritesToAnUnsupportedDatabaseOnR2dbc(boolean inTransaction) {
        Site other = Site.create();
        R2dbcShop reactive = twoPools.r2dbc;
        reactive.start(onOtherProduct(other));
        BiFunction<String, Mono<Void>, Mono<Void>> locked =
                inTransaction ? reactive.sales()::transactional : reactive.sales()::locked;

        locked.apply(sku, reactive.number(TwoPools.READ).then()).block(PATIENCE);
        assertThatThrownBy(() -> locked.apply(sku, reactive.sale("plain", sku)).block(PATIENCE))
                .hasStackTraceContaining("cannot protect a write to the pool 'connectionFactory': the guard needs");

        assertThat(other.sold("plain", sku)).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "connectionFactory"})
    void fencesASecondR2dbcPoolBesideAnUnsupportedPrimary(String excluded) {
        R2dbcShop reactive = twoPools.r2dbc;
        reactive.start(
                onOtherProduct(Site.create())
                        .andThen(beans ->
                                beans.registerBean("second", ConnectionFactory.class, () -> reactive.pool(main))),
                "reactive-lock.fencing.exclude=" + excluded);

        reactive.sales().locked(sku, reactive.sale("strict", sku)).block(PATIENCE);
        assertThatThrownBy(() -> reactive.sales()
                        .locked(sku, reactive.staleSale(main, sku))
                        .block(PATIENCE))
                .hasStackTraceContaining("is stale");

        assertThat(main.sold("strict", sku)).isOne();
        assertThat(main.sold("plain", sku)).isZero();
    }

    @Test
    void fencesAnR2dbcPoolUnderTheGuardOfAnotherStore() {
        R2dbcShop reactive = twoPools.r2dbc;
        reactive.start(beans -> {
            R2dbcShop.primary(beans, () -> reactive.pool(main));
            beans.registerBean(AdvanceLog.class, AdvanceLog::new, bean -> bean.setPrimary(true));
        });

        reactive.sales().locked(sku, reactive.sale("strict", sku)).block(PATIENCE);
        assertThatThrownBy(() -> reactive.sales()
                        .locked(sku, reactive.staleSale(main, sku))
                        .block(PATIENCE))
                .hasStackTraceContaining("is stale");

        assertThat(reactive.context().getBean(AdvanceLog.class).advanced).hasSize(2);
        assertThat(main.sold("strict", sku)).isOne();
        assertThat(main.sold("plain", sku)).isZero();
    }

    @ParameterizedTest
    @CsvSource({"JDBC, false", "JDBC, true", "R2DBC, false", "R2DBC, true"})
    void rejectsOnlyTheWritesToASecondPoolWithoutTheSchema(Api api, boolean inTransaction) {
        Site bare = Site.create();
        twoPools.start(api, main, bare, Access.DEFAULT);

        twoPools.run(sku, inTransaction, null, "SELECT 'UPDATE plain SET sold = 1' AS text");
        assertThatThrownBy(() -> twoPools.run(sku, inTransaction, null, Site.sale("plain", sku)))
                .hasStackTraceContaining("cannot protect a write to the pool 'second'");

        assertThat(bare.sold("plain", sku)).isZero();
        assertThat(bare.hasGuard()).isFalse();
    }

    @ParameterizedTest
    @EnumSource
    void rejectsAProcedureButNoFunctionOnASecondPoolWithoutTheSchema(Api api) {
        Site bare = Site.create();
        bare.execute("CREATE PROCEDURE sell() LANGUAGE sql AS $$" + Site.sale("plain", sku) + "$$");
        bare.execute("CREATE FUNCTION sales() RETURNS bigint LANGUAGE sql AS $$" + TwoPools.READ + "$$");
        twoPools.start(api, main, bare, Access.DEFAULT);

        twoPools.run(sku, false, null, "SELECT sales(), '; CALL sell()' AS text");
        for (String call : List.of("/* sale */ CALL sell()", "DO $$BEGIN CALL sell(); END$$")) {
            assertThatThrownBy(() -> twoPools.run(sku, false, null, call))
                    .hasStackTraceContaining("cannot protect a write to the pool 'second'");
        }

        assertThat(bare.sold("plain", sku)).isZero();
    }

    @ParameterizedTest
    @CsvSource({"select, {call sales()}", "callIfNoReturn, {? = call sales()}"})
    void acceptsTheEscapeSyntaxForAFunction(String mode, String call) {
        Site bare = Site.create();
        bare.execute("CREATE FUNCTION sales() RETURNS bigint LANGUAGE sql AS $$" + TwoPools.READ + "$$");

        assertThatNoException().isThrownBy(() -> callUnderALock(bare, mode, call));
    }

    @ParameterizedTest
    @ValueSource(strings = {"call", "callIfNoReturn"})
    void rejectsTheEscapeSyntaxForAProcedure(String mode) {
        Site bare = Site.create();
        bare.execute("CREATE PROCEDURE sell() LANGUAGE sql AS $$" + Site.sale("plain", sku) + "$$");

        assertThatThrownBy(() -> callUnderALock(bare, mode, "{call sell()}"))
                .hasStackTraceContaining("cannot protect a write to the pool 'second'");

        assertThat(bare.sold("plain", sku)).isZero();
    }

    private void callUnderALock(Site site, String mode, String call) {
        try (JdbcShop shop = new JdbcShop()) {
            HikariDataSource second = shop.pool(site);
            second.addDataSourceProperty("escapeSyntaxCallMode", mode);
            shop.start(beans -> {
                JdbcShop.primary(beans, () -> shop.pool(main));
                beans.registerBean("second", DataSource.class, () -> second);
                beans.registerBean(LockBackend.class, () -> InMemoryLockBackend.create());
            });
            JdbcTemplate sql = new JdbcTemplate(shop.context().getBean("second", DataSource.class));
            shop.sales()
                    .locked(
                            sku,
                            () -> sql.execute(call, (CallableStatement statement) -> {
                                if (call.contains("?")) {
                                    statement.registerOutParameter(1, Types.BIGINT);
                                }
                                return statement.execute();
                            }));
        }
    }

    @ParameterizedTest
    @EnumSource
    void updatesTheSchemaOfASecondDatabaseOnlyOnRequest(Api api) {
        Site second = Site.create().withGuard();
        second.execute("DROP PROCEDURE fencing_guard3_enter_v1");
        String routines = "SELECT count(to_regproc('fencing_guard3_enter_v1'))";

        assertThatThrownBy(() -> twoPools.start(api, main, second, Access.DEFAULT))
                .hasMessageContaining("createSchema()");
        assertThat(second.number(routines)).isZero();

        twoPools.start(api, main, second, Access.DEFAULT, "reactive-lock.initialize-schema=always");
        assertThat(second.number(routines)).isOne();
    }

    @ParameterizedTest
    @EnumSource
    void acceptsTheWritesToAnExcludedPool(Api api) {
        Site bare = Site.create();
        twoPools.start(api, main, bare, Access.DEFAULT, "reactive-lock.fencing.exclude=second");

        twoPools.run(sku, false, null, Site.sale("plain", sku));

        assertThat(bare.sold("plain", sku)).isOne();
    }

    @Test
    void rejectsLockedWritesThroughAPoolThatWasUnreachableAtStartupUntilItHasTheSchema() {
        Site late = Site.create();
        main.execute("ALTER DATABASE " + late.name() + " ALLOW_CONNECTIONS false");
        shop.start(
                onJdbc().andThen(beans -> beans.registerBean("late", HikariDataSource.class, () -> shop.pool(late))));
        main.execute("ALTER DATABASE " + late.name() + " ALLOW_CONNECTIONS true");
        JdbcTemplate sql = new JdbcTemplate(shop.context().getBean("late", DataSource.class));
        Runnable sale = () -> shop.sales().locked(sku, () -> sql.execute(Site.sale("strict", sku)));

        assertThatThrownBy(sale::run).hasStackTraceContaining("cannot protect a write to the pool 'late'");
        late.withGuard();
        sale.run();

        assertThat(late.sold("strict", sku)).isOne();
    }

    @ParameterizedTest
    @EnumSource
    void rejectsTheWritesOfARunnerUntilItHasCreatedTheSchema(Api api) {
        Site second = Site.create();
        Runnable sale = () -> twoPools.run(sku, false, null, Site.sale("plain", sku));
        ApplicationRunner runner = arguments -> {
            assertThatThrownBy(sale::run).hasStackTraceContaining("cannot protect a write to the pool 'second'");
            second.withGuard();
            sale.run();
        };

        twoPools.start(
                api, main, second, Access.DEFAULT, beans -> beans.registerBean(ApplicationRunner.class, () -> runner));

        assertThat(second.sold("plain", sku)).isOne();
    }

    /** The primary database lacks the schema too, and may not get it. */
    @ParameterizedTest
    @EnumSource
    void rejectsAWriteDuringBeanCreation(Api api) {
        Site bare = Site.create();
        Consumer<GenericApplicationContext> seed =
                initializing(beans -> twoPools.run(sku, false, null, Site.sale("plain", sku)));

        assertThatThrownBy(() -> twoPools.start(api, bare, bare, Access.DEFAULT, seed, NO_SCHEMA))
                .hasMessageContaining("'seed'");

        assertThat(bare.sold("plain", sku)).isZero();
    }

    @Test
    void rejectsAWriteOnAConnectionFromBeforeTheLock() {
        Site bare = Site.create();
        Consumer<GenericApplicationContext> seed = initializing(beans -> {
            JdbcTemplate sql = new JdbcTemplate(beans.getBean("second", DataSource.class));
            sql.execute((Connection open) -> {
                JdbcTemplate earlier = new JdbcTemplate(new SingleConnectionDataSource(open, true));
                beans.getBean(JdbcShop.Sales.class).locked(sku, () -> earlier.execute(Site.sale("plain", sku)));
                return true;
            });
        });

        assertThatThrownBy(() -> twoPools.start(Api.JDBC, main, bare, Access.DEFAULT, seed))
                .hasMessageContaining("'seed'");

        assertThat(bare.sold("plain", sku)).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void runsNoLockedMethodIfAPoolHasNoProxy(boolean duringBeanCreation) {
        AtomicBoolean hasRun = new AtomicBoolean();
        Consumer<GenericApplicationContext> sale =
                beans -> beans.getBean(JdbcShop.Sales.class).locked(sku, () -> hasRun.set(true));
        Consumer<GenericApplicationContext> caller = duringBeanCreation
                ? initializing(sale)
                : beans -> beans.registerBean(ApplicationRunner.class, () -> arguments -> sale.accept(beans));

        assertFails(onJdbc(JdbcShop.Sales.class)
                        .andThen(caller)
                        .andThen(beans -> beans.getBeanFactory().registerSingleton("early", shop.pool(main))))
                .hasStackTraceContaining("The pool 'early' is not fenced");

        assertThat(hasRun).isFalse();
    }

    private static Consumer<GenericApplicationContext> initializing(Consumer<GenericApplicationContext> work) {
        return beans -> beans.registerBean("seed", InitializingBean.class, () -> () -> work.accept(beans));
    }

    private Consumer<GenericApplicationContext> onJdbc(Class<?>... services) {
        return beans -> {
            JdbcShop.primary(beans, () -> shop.pool(main));
            List.of(services).forEach(service -> beans.registerBean(service));
        };
    }

    private static Consumer<GenericApplicationContext> onR2dbc(Site site, Class<?> service) {
        return beans -> {
            beans.registerBean(ConnectionFactory.class, () -> ConnectionFactories.get(site.r2dbcUrl()));
            beans.registerBean(service);
        };
    }

    private static AbstractThrowableAssert<?, ?> assertFails(
            Consumer<GenericApplicationContext> beans, String... settings) {
        return assertThatThrownBy(() -> Applications.start(beans, settings).close());
    }
}
