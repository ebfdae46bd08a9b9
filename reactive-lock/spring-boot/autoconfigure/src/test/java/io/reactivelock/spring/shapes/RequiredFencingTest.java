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
import io.reactivelock.spring.shapes.UnfencedMethodsTest.Demanding;
import io.reactivelock.spring.shapes.UnfencedMethodsTest.Early;
import io.reactivelock.spring.shapes.UnfencedMethodsTest.Hidden;
import io.reactivelock.spring.shapes.UnfencedMethodsTest.Leading;
import io.reactivelock.spring.shapes.UnfencedMethodsTest.Reactive;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.assertj.core.api.AbstractThrowableAssert;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import reactor.core.publisher.Mono;

/** With {@code reactive-lock.fencing.required}, the warnings of {@link UnfencedMethodsTest} become failures. (E23) */
@Tag("full")
class RequiredFencingTest {
    private static final String REQUIRED = "reactive-lock.fencing.required=true";
    private static final String NO_SCHEMA = "reactive-lock.fencing.initialize-schema=never";

    @AutoClose
    private final JdbcShop shop = new JdbcShop();

    private final Site main = Site.shared("main");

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

    @Test
    void startsAFencedReactiveApplication() {
        try (ConfigurableApplicationContext context = start(onR2dbc(main, Reactive.class))) {
            assertThat(Applications.pools(context).values()).containsExactly(PoolState.FENCED);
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
        String sku = Site.newSku();
        Runnable sale = () -> shop.sales().locked(sku, () -> sql.execute(Site.sale("strict", sku)));

        assertThatThrownBy(sale::run).hasStackTraceContaining("the pool 'late' is not fenced");
        late.withGuard();
        sale.run();

        assertThat(late.sold("strict", sku)).isOne();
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
