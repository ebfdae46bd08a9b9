package io.reactivelock.spring.shapes;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.blocking.HeldLock;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spring.LeaderOnly;
import io.reactivelock.spring.Locked;
import io.reactivelock.spring.Locked.Fencing;
import io.reactivelock.spring.shapes.JdbcShapesTest.FinalPool;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.Ordered;
import org.springframework.jdbc.core.JdbcTemplate;
import reactor.core.publisher.Mono;

/** Startup fails if no pool can check or reject the writes of a fenced method. (E23) */
@Tag("full")
class UnfencedMethodsTest {
    private static final String LAZY = "spring.main.lazy-initialization=true";

    @AutoClose
    private final JdbcShop shop = new JdbcShop();

    private final Site main = Site.shared("main");

    static class Reactive {
        @Locked("item:#{#p0}")
        public Mono<Void> sell(String sku, Mono<Void> work) {
            return work;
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

    static class Exempt {
        @Locked(name = "mail", fenced = Fencing.FALSE)
        public Mono<String> send() {
            return Mono.just("sent");
        }

        @LeaderOnly(value = "pinger", fenced = Fencing.FALSE)
        public Mono<String> ping() {
            return Mono.just("pinged");
        }
    }

    @Test
    void rejectsALazyReactiveMethodOnJdbc() {
        assertThatThrownBy(() -> shop.start(onJdbc(Reactive.class), LAZY))
                .hasStackTraceContaining("Reactive.sell is not fenced")
                .hasStackTraceContaining("no JDBC pool can see it");
    }

    @Test
    void acceptsAReactiveMethodOnAnExcludedJdbcPool() {
        shop.start(onJdbc(Reactive.class), "reactive-lock.fencing.exclude=dataSource");

        assertThat(shop.context()
                        .getBean(Reactive.class)
                        .sell("a", Mono.empty())
                        .thenReturn(true)
                        .block(PATIENCE))
                .isTrue();
    }

    @Test
    void rejectsABlockingLeaderMethodOnR2dbc() {
        assertThatThrownBy(() -> Applications.start(onR2dbc(Leading.class)).close())
                .hasStackTraceContaining("Leading.blocking is not fenced")
                .hasStackTraceContaining("no R2DBC pool can see it");
    }

    @Test
    void rejectsAReactiveMethodIfNoR2dbcPoolIsPrimary() {
        Consumer<GenericApplicationContext> second = beans -> {
            beans.registerBean("second", ConnectionFactory.class, () -> R2dbcShop.driver(main));
            beans.registerBean(LockBackend.class, () -> InMemoryLockBackend.create());
        };

        assertThatThrownBy(() -> Applications.start(onR2dbc(Reactive.class).andThen(second))
                        .close())
                .hasStackTraceContaining("mark one ConnectionFactory as @Primary");
    }

    @Test
    void methodsWithFencedFalseNeedNoGuard() {
        Site bare = Site.create();
        try (ConfigurableApplicationContext context = Applications.start(beans -> {
            JdbcShop.primary(beans, () -> shop.pool(bare));
            beans.registerBean(Exempt.class);
        })) {
            Exempt exempt = context.getBean(Exempt.class);

            assertThat(exempt.send().block(PATIENCE)).isEqualTo("sent");
            waitUntil(() -> exempt.ping().blockOptional(PATIENCE).isPresent());
        }
        assertThat(bare.hasGuard()).isFalse();
    }

    @Test
    void rejectsAPoolThatWasCreatedTooEarly() {
        assertThatThrownBy(() -> shop.start(onJdbc(Early.class)))
                .hasMessageContainingAll("The pool 'dataSource' is not fenced", "inject an ObjectProvider");
    }

    @Test
    void aFinalPoolKeepsItsClassForABeanThatInjectsItAndMustBeExcluded() {
        Consumer<GenericApplicationContext> application = beans -> {
            beans.registerBean(
                    "dataSource", FinalPool.class, () -> new FinalPool(main.driver()), bean -> bean.setPrimary(true));
            beans.registerBean("late", FinalPool.class, main.driver());
            beans.registerBean(Injecting.class);
        };
        assertThatThrownBy(() -> shop.start(application)).hasMessageContaining("The pool 'dataSource' is not fenced");

        shop.start(application, "reactive-lock.fencing.exclude=dataSource");

        assertThat(shop.context().getBean(Injecting.class).pool().getObject()).isNotNull();
        assertThatThrownBy(() -> shop.context().getBean("late"))
                .hasMessageContaining("cannot protect a write to the pool 'late'");
    }

    @Test
    @Tag("nightly")
    void aFinalPoolKeepsItsClassForAConfigurationThatCallsItsMethod() {
        assertThatThrownBy(() -> shop.start(beans -> beans.registerBean(Calling.class)))
                .hasMessageContaining("no proxy can extend its class");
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
}
