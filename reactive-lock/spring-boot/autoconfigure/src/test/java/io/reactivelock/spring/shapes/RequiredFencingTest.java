package io.reactivelock.spring.shapes;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spring.LeaderOnly;
import io.reactivelock.spring.Locked;
import io.reactivelock.spring.Locked.Fencing;
import io.reactivelock.spring.internal.pools.PoolState;
import io.reactivelock.spring.shapes.TwoPools.Access;
import io.reactivelock.spring.shapes.TwoPools.Api;
import io.reactivelock.spring.shapes.UnfencedMethodsTest.Demanding;
import io.reactivelock.spring.shapes.UnfencedMethodsTest.Early;
import io.reactivelock.spring.shapes.UnfencedMethodsTest.Hidden;
import io.reactivelock.spring.shapes.UnfencedMethodsTest.Leading;
import io.reactivelock.spring.shapes.UnfencedMethodsTest.Reactive;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.sql.Connection;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.assertj.core.api.AbstractThrowableAssert;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import reactor.core.publisher.Mono;

/** With {@code reactive-lock.fencing.required}, the warnings of {@link UnfencedMethodsTest} become failures. (E23) */
@Tag("full")
class RequiredFencingTest {
    private static final String REQUIRED = "reactive-lock.fencing.required=true";
    private static final String NO_SCHEMA = "reactive-lock.fencing.initialize-schema=never";

    @AutoClose
    private final JdbcShop shop = new JdbcShop();

    @AutoClose
    private final TwoPools twoPools = new TwoPools();

    private final Site main = Site.shared("main");
    private final String sku = Site.newSku();

    static class Exempt {
        @Locked(name = "mail", fenced = Fencing.FALSE)
        public Mono<String> send() {
            return Mono.just("sent");
        }

        @LeaderOnly("leader")
        @Locked(name = "ping", fenced = Fencing.FALSE)
        public Mono<Void> ping() {
            return Mono.empty();
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "spring.main.lazy-initialization=true",
                "reactive-lock.store=memory",
                "reactive-lock.fencing.connections=false"
            })
    void rejectsAMissingSchemaOnR2dbc(String setting) {
        assertFails(onR2dbc(Site.create(), Reactive.class), NO_SCHEMA, setting)
                .message()
                .containsAnyOf("lacks the guard's schema", "run createSchema()");
    }

    @Test
    void rejectsAReactiveMethodOnJdbc() {
        assertFails(onJdbc(Reactive.class), "spring.main.lazy-initialization=true")
                .hasMessageContainingAll("Reactive.sell is not fenced", "no JDBC pool can see it");
    }

    @Test
    void rejectsABlockingLeaderMethodOnR2dbc() {
        assertFails(onR2dbc(main, Leading.class))
                .hasMessageContainingAll("Leading.blocking is not fenced", "no R2DBC pool can see it");
    }

    @Test
    void rejectsAPoolThatWasCreatedTooEarly() {
        assertFails(onJdbc(Early.class, Demanding.class))
                .hasMessageContainingAll("Demanding.sell is not fenced", "inject an ObjectProvider");
    }

    @Test
    void rejectsAMethodThatNoProxiedInterfaceDeclares() {
        assertFails(onJdbc(Hidden.class), "spring.aop.proxy-target-class=false")
                .hasStackTraceContaining("Hidden.sell: Spring proxies only the bean's interfaces");
    }

    @Test
    void rejectsAnApplicationWithoutAGuard() {
        assertFails(onJdbc(Hidden.class), "reactive-lock.fencing.enabled=false")
                .hasMessageContaining("Hidden.sell is not fenced: the application has no guard");
    }

    @Test
    void rejectsAnUnsupportedDatabase() {
        assertFails(beans -> {
                    JdbcShop.primary(beans, () -> new DriverManagerDataSource("jdbc:h2:mem:"));
                    beans.registerBean(LockBackend.class, () -> InMemoryLockBackend.create());
                    beans.registerBean(Hidden.class);
                })
                .hasMessageContainingAll("Hidden.sell is not fenced", "H2");
    }

    @Test
    void acceptsMethodsWithFencedFalse() {
        try (ConfigurableApplicationContext context = start(onJdbc(Exempt.class))) {
            assertThat(context.getBean(Exempt.class).send().block(PATIENCE)).isEqualTo("sent");
        }
    }

    @Test
    void rejectsASecondPoolWithoutTheSchemaUnlessItIsExcluded() {
        Site reports = Site.create();
        Consumer<GenericApplicationContext> application = onJdbc(Hidden.class)
                .andThen(beans -> beans.registerBean("reports", HikariDataSource.class, () -> shop.pool(reports)));

        assertFails(application)
                .hasMessageContainingAll(
                        "the pool 'reports' is not fenced", "set reactive-lock.initialize-schema=always");
        try (ConfigurableApplicationContext context = start(application, "reactive-lock.fencing.exclude=reports")) {
            assertThat(Applications.pools(context)).containsEntry("reports", PoolState.EXCLUDED);
        }
    }

    @Test
    void rejectsLockedWritesThroughAPoolThatWasUnreachableAtStartupUntilItHasTheSchema() {
        Site late = Site.create();
        main.execute("ALTER DATABASE " + late.name() + " ALLOW_CONNECTIONS false");
        shop.start(
                onJdbc().andThen(beans -> beans.registerBean("late", HikariDataSource.class, () -> shop.pool(late))),
                REQUIRED);
        main.execute("ALTER DATABASE " + late.name() + " ALLOW_CONNECTIONS true");
        JdbcTemplate sql = new JdbcTemplate(shop.context().getBean("late", DataSource.class));
        Runnable sale = () -> shop.sales().locked(sku, () -> sql.execute(Site.sale("strict", sku)));

        assertThatThrownBy(sale::run).hasStackTraceContaining("the pool 'late' is not fenced");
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
            assertThatThrownBy(sale::run).hasStackTraceContaining("the pool 'second' is not fenced");
            second.withGuard();
            sale.run();
        };

        twoPools.start(
                api,
                main,
                second,
                Access.DEFAULT,
                beans -> beans.registerBean(ApplicationRunner.class, () -> runner),
                REQUIRED);

        assertThat(second.sold("plain", sku)).isOne();
    }

    /** The primary database lacks the schema too, so on R2DBC no guard exists yet. */
    @ParameterizedTest
    @EnumSource
    void rejectsAWriteDuringBeanCreation(Api api) {
        Site bare = Site.create();
        Consumer<GenericApplicationContext> seed =
                initializing(beans -> twoPools.run(sku, false, null, Site.sale("plain", sku)));

        assertThatThrownBy(() -> twoPools.start(api, bare, bare, Access.DEFAULT, seed, REQUIRED, NO_SCHEMA))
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

        assertThatThrownBy(() -> twoPools.start(Api.JDBC, main, bare, Access.DEFAULT, seed, REQUIRED))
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
                .hasMessageContaining("the pool 'early' is not fenced");

        assertThat(hasRun).isFalse();
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void warnsIfConnectionFencingIsOff(CapturedOutput output) {
        start(onJdbc(Hidden.class), "reactive-lock.fencing.connections=false").close();

        assertThat(output).containsOnlyOnce("is true, but reactive-lock.fencing.connections is false");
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

    private static ConfigurableApplicationContext start(Consumer<GenericApplicationContext> beans, String... settings) {
        return Applications.start(
                beans, Stream.concat(Stream.of(REQUIRED), Stream.of(settings)).toArray(String[]::new));
    }

    private static AbstractThrowableAssert<?, ?> assertFails(
            Consumer<GenericApplicationContext> beans, String... settings) {
        return assertThatThrownBy(() -> start(beans, settings).close());
    }
}
