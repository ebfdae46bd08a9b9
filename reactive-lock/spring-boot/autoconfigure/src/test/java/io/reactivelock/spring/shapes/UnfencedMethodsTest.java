package io.reactivelock.spring.shapes;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.Lease;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.blocking.HeldLock;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.spring.LeaderOnly;
import io.reactivelock.spring.Locked;
import io.reactivelock.spring.Locked.Fencing;
import io.reactivelock.spring.internal.pools.PoolReport;
import io.reactivelock.spring.internal.pools.PoolState;
import io.reactivelock.spring.shapes.JdbcShapesTest.FinalPool;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.health.contributor.ReactiveHealthIndicator;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.Ordered;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.r2dbc.core.DatabaseClient;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** A locked method is fenced, or the application is told: at the start if definitions show it, and otherwise later. */
@ExtendWith(OutputCaptureExtension.class)
@Tag("full")
class UnfencedMethodsTest {
    private static final String LAZY = "spring.main.lazy-initialization=true";
    private static final int MANY_RUNS = 100;

    @AutoClose
    private final JdbcShop shop = new JdbcShop();

    private final Site main = Site.shared("main");

    static class Reactive {
        @Locked("item:#{#p0}")
        public Mono<Void> sell(String sku, Mono<Void> work) {
            return work;
        }
    }

    static class DemandingReactive {
        @Locked(name = "item", fenced = Fencing.TRUE)
        public Mono<Void> sell() {
            return Mono.empty();
        }
    }

    static class Demanding {
        @Locked(name = "item", fenced = Fencing.TRUE)
        public void sell() {}
    }

    static class Hidden implements Runnable {
        @Override
        public void run() {}

        @Locked("item")
        public void sell() {}
    }

    static class DemandingHidden extends Demanding implements Runnable {
        @Override
        public void run() {}
    }

    static class Leading {
        @LeaderOnly("leader")
        public Mono<Void> reactive() {
            return Mono.empty();
        }

        @LeaderOnly("leader")
        public Optional<Boolean> blocking(Runnable work) {
            work.run();
            return Optional.of(true);
        }
    }

    record Early(DataSource source) implements BeanPostProcessor, Ordered {
        @Override
        public int getOrder() {
            return 0;
        }
    }

    record Injecting(ObjectProvider<FinalPool> pool) {}

    record Locking(BlockingLockClient locks) {}

    @Configuration
    static class Calling {
        @Bean
        FinalPool dataSource() {
            return new FinalPool(Site.shared("main").driver());
        }

        @Bean
        JdbcTemplate sql() {
            return new JdbcTemplate(dataSource());
        }
    }

    private Consumer<GenericApplicationContext> onJdbc(Class<?>... services) {
        return beans -> {
            JdbcShop.primary(beans, () -> shop.pool(main));
            List.of(services).forEach(service -> beans.registerBean(service));
        };
    }

    private Consumer<GenericApplicationContext> onR2dbc(Class<?> service) {
        return beans -> {
            beans.registerBean(ConnectionFactory.class, () -> ConnectionFactories.get(main.r2dbcUrl()));
            beans.registerBean(service);
        };
    }

    private static List<String> unfenced(ConfigurableApplicationContext context) {
        return context.getBean(PoolReport.class).unfencedMethods().stream()
                .map(method -> method.name().substring(method.name().indexOf('$') + 1))
                .toList();
    }

    private Map<String, Object> health() {
        return Objects.requireNonNull(shop.context()
                        .getBean("reactiveLockHealthContributor", ReactiveHealthIndicator.class)
                        .health()
                        .block(PATIENCE))
                .getDetails();
    }

    @Test
    void warnsOfALazyReactiveMethodThatDemandsAFenceOnJdbc(CapturedOutput output) {
        shop.start(onJdbc(DemandingReactive.class), LAZY);

        assertThat(output)
                .contains("DemandingReactive.sell is not fenced", "no JDBC pool can see it", "a blocking method");
    }

    @Test
    @Tag("nightly")
    void warnsOfABlockingMethodThatDemandsAFenceOnR2dbc(CapturedOutput output) {
        Applications.start(onR2dbc(Demanding.class)).close();

        assertThat(output).contains("Demanding.sell is not fenced", "no R2DBC pool can see it");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("nightly")
    void warnsOnceOfAMethodThatMayBeCorrect(boolean isLazy, CapturedOutput output) {
        shop.start(onJdbc(Reactive.class, DemandingReactive.class), "spring.main.lazy-initialization=" + isLazy);
        assertThat(unfenced(shop.context())).containsExactly("DemandingReactive.sell", "Reactive.sell");

        shop.context().getBean(Reactive.class).sell(Site.newSku(), Mono.empty()).block(PATIENCE);

        assertThat(output.getAll()).containsOnlyOnce("$Reactive.sell is not fenced: the lease of a reactive");
    }

    @Test
    @Tag("nightly")
    void anUnfencedPrimaryPoolShowsInTheLogAndInTheHealth(CapturedOutput output) {
        shop.start(onJdbc(Early.class, Demanding.class));

        assertThat(output)
                .contains("Demanding.sell is not fenced", "'dataSource' has no fence", "inject an ObjectProvider");
        assertThat(unfenced(shop.context())).contains("Sales.locked").doesNotContain("Sales.unfenced");
        assertThat(health())
                .containsKey("unfencedMethods")
                .extractingByKey("unfencedPools", InstanceOfAssertFactories.MAP)
                .containsOnlyKeys("dataSource");
    }

    @Test
    void aFinalPoolKeepsItsClassForABeanThatInjectsItAndIsReported(CapturedOutput output) {
        shop.start(beans -> {
            beans.registerBean(
                    "dataSource", FinalPool.class, () -> new FinalPool(main.driver()), bean -> bean.setPrimary(true));
            beans.registerBean("late", FinalPool.class, main.driver());
            beans.registerBean(Injecting.class);
        });
        shop.context().getBean("late");

        assertThat(output).contains("The lazy pool 'late' is not fenced");
        assertThat(shop.context().getBean(Injecting.class).pool().getObject()).isNotNull();
        assertThat(Applications.pools(shop.context())).containsEntry("dataSource", PoolState.FINAL_CLASS);
    }

    @Test
    @Tag("nightly")
    void aFinalPoolKeepsItsClassForAConfigurationThatCallsItsMethod() {
        shop.start(beans -> beans.registerBean(Calling.class));

        assertThat(Applications.pools(shop.context())).containsEntry("dataSource", PoolState.FINAL_CLASS);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("nightly")
    void reportsAMethodThatNoProxiedInterfaceDeclares(boolean isLazy) {
        String[] settings = {"spring.aop.proxy-target-class=false", "spring.main.lazy-initialization=" + isLazy};
        assertThatThrownBy(() -> shop.start(onJdbc(DemandingHidden.class), settings))
                .hasStackTraceContaining("Demanding.sell: Spring proxies only the bean's interfaces");
        assertThatThrownBy(() -> shop.start(onJdbc(Hidden.class), settings))
                .hasStackTraceContaining("$Hidden.sell: Spring proxies only the bean's interfaces");
    }

    /** A bean that is a proxy of the JDK itself, as a mapper of MyBatis is. */
    public interface Mapper {
        @Locked(name = "item", fenced = Fencing.TRUE)
        boolean isLocked();
    }

    @Test
    @Tag("nightly")
    void locksABeanThatIsAProxyItself() {
        InvocationHandler calls = (self, method, arguments) -> method.getDeclaringClass() == Mapper.class
                ? HeldLock.current().isPresent()
                : method.invoke(this, arguments);
        Mapper mapper =
                (Mapper) Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {Mapper.class}, calls);

        shop.start(onJdbc().andThen(beans -> beans.registerBean(Mapper.class, () -> mapper)));

        assertThat(shop.context().getBean(Mapper.class).isLocked()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(classes = {Hidden.class, Locking.class})
    @Tag("nightly")
    void aMissingSchemaFailsStartupWithLazyInitialization(Class<?> service) {
        HikariDataSource pool = shop.pool(Site.create());

        assertThatThrownBy(() -> Applications.start(
                                beans -> {
                                    JdbcShop.primary(beans, () -> pool);
                                    beans.registerBean(service);
                                },
                                LAZY,
                                "reactive-lock.fencing.initialize-schema=never")
                        .close())
                .hasMessageContaining("createSchema()");
    }

    @Test
    void reportsABlockingMethodThatNeverUsesAFencedConnection(CapturedOutput output) {
        shop.start(onJdbc(), "reactive-lock.store=memory");
        JdbcTemplate unseen = new JdbcTemplate(shop.pool(main));
        String sku = Site.newSku();
        Runnable miss = () -> shop.sales().locked(sku, () -> unseen.execute("SELECT 1"));

        IntStream.range(1, MANY_RUNS).forEach(run -> miss.run());
        assertThat(health()).doesNotContainKeys("unfencedMethods", "unfencedPools");
        miss.run();
        miss.run();

        assertThat(unfenced(shop.context())).containsExactly("Sales.locked");
        assertThat(health()).containsKey("unfencedMethods");
        assertThat(output.getAll())
                .containsOnlyOnce("Sales.locked is not fenced")
                .contains("set fenced = FALSE");
        shop.sales().locked(sku, () -> shop.sql().execute("SELECT 1"));
        assertThat(unfenced(shop.context())).isEmpty();
    }

    @Test
    @Tag("nightly")
    void reportsAReactiveMethodThatNeverUsesAFencedConnection() {
        try (ConfigurableApplicationContext context =
                Applications.start(onR2dbc(Reactive.class), "reactive-lock.store=memory")) {
            Reactive sales = context.getBean(Reactive.class);
            String sku = Site.newSku();
            DatabaseClient sql = DatabaseClient.create(context.getBean(ConnectionFactory.class));

            sales.sell(sku, Mono.empty()).repeat(MANY_RUNS).blockLast(PATIENCE);
            assertThat(unfenced(context)).containsExactly("Reactive.sell");

            sales.sell(sku, sql.sql("SELECT 1").then()).block(PATIENCE);
            assertThat(unfenced(context)).isEmpty();
        }
    }

    @Test
    @Tag("nightly")
    void reportsUnfencedLeaderMethods(CapturedOutput output) {
        shop.start(onJdbc(Leading.class), "reactive-lock.store=memory");
        Leading leading = shop.context().getBean(Leading.class);
        assertThat(unfenced(shop.context())).containsExactly("Leading.reactive");

        Mono.fromSupplier(() -> leading.blocking(() -> {}))
                .filter(Optional::isPresent)
                .repeat()
                .take(MANY_RUNS)
                .subscribeOn(Schedulers.boundedElastic())
                .blockLast(PATIENCE);
        assertThat(unfenced(shop.context())).containsExactly("Leading.blocking", "Leading.reactive");
        assertThat(output.getAll()).doesNotContain("set fenced = FALSE");

        assertThat(leading.blocking(() -> shop.sql().execute("SELECT 1"))).isPresent();
        assertThat(unfenced(shop.context())).containsExactly("Leading.reactive");
    }

    @Test
    @Tag("nightly")
    void aReactiveMethodThatWritesThroughTheGuardIsFenced() {
        try (ConfigurableApplicationContext context =
                Applications.start(onR2dbc(Reactive.class), "reactive-lock.store=memory")) {
            Reactive sales = context.getBean(Reactive.class);
            R2dbcFencingGuard guard = context.getBean(R2dbcFencingGuard.class);
            String sku = Site.newSku();
            sales.sell(sku, Mono.empty()).repeat(MANY_RUNS - 2).blockLast(PATIENCE);

            Mono<Void> write = Mono.deferContextual(held -> {
                Lease lease = Lease.current(held).orElseThrow();
                return guard.write(lease.name(), lease.token(), connection -> Mono.<Void>empty());
            });
            sales.sell(sku, write).block(PATIENCE);

            assertThat(unfenced(context)).isEmpty();
        }
    }

    @Test
    void doesNotReportABlockingMethodThatUsesItsCallersConnection() {
        shop.start(onJdbc(), "reactive-lock.store=memory");
        String sku = Site.newSku();
        Runnable sale = shop.sale("strict", sku);
        shop.sales().transactional(sku, sale);

        shop.sales()
                .transactional(
                        sku,
                        () -> IntStream.range(0, MANY_RUNS)
                                .forEach(run -> shop.sales().locked(sku, sale)));

        assertThat(unfenced(shop.context())).isEmpty();
    }

    @Test
    @Tag("nightly")
    void doesNotReportAReactiveMethodThatUsesItsCallersConnection() {
        try (R2dbcShop reactive = new R2dbcShop()) {
            reactive.start(reactive.pool(main), "reactive-lock.store=memory");
            R2dbcShop.Sales sales = reactive.sales();
            String sku = Site.newSku();
            Mono<Void> sale = reactive.sale("strict", sku);
            sales.transactional(sku, sale).block(PATIENCE);

            sales.transactional(sku, sales.locked(sku, sale).repeat(MANY_RUNS).then())
                    .block(PATIENCE);

            assertThat(unfenced(reactive.context())).isEmpty();
        }
    }
}
