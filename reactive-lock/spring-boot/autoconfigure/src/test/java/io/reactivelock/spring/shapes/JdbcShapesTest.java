package io.reactivelock.spring.shapes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.spring.Locked;
import io.reactivelock.spring.internal.pools.PoolState;
import io.reactivelock.spring.shapes.JdbcShop.Router;
import io.reactivelock.spring.shapes.JdbcShop.Sales;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;
import net.ttddyy.dsproxy.support.ProxyDataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.jdbc.datasource.AbstractDataSource;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;

/** Each way to arrange pools on JDBC, with a valid holder, a stale holder and an enforced table. */
@Tag("full")
class JdbcShapesTest {
    private final JdbcShop shop = new JdbcShop(Named.class);
    private final Site main = Site.shared("main");

    /** The shapes whose names begin with TENANT write to another database. */
    enum Shape {
        POOL,
        DRIVER,
        POOL_ON_A_DRIVER_BEAN,
        SECOND_POOL,
        OWN_GUARD_ON_A_SECOND_POOL,
        LAZY,
        TRANSACTION_AWARE,
        TRANSACTION_AWARE_ON_A_BEAN,
        LOGGING,
        LOGGING_ON_A_BEAN,
        LOGGING_ON_TRANSACTION_AWARE,
        SCHEMA_PER_TENANT,
        TENANT_TARGETS,
        TENANT_BEANS,
        TENANT_BEHIND_LAZY,
        TENANT_ADDED_LATER,
        TENANT_OF_AN_OWN_ROUTER
    }

    /** A method that names the guard, which sits on the topmost source. */
    static class Named {
        @Locked(name = "item:#{#p0}", guard = "jdbcFencingGuard")
        public void locked(String sku, Runnable work) {
            work.run();
        }
    }

    @AfterEach
    void stop() {
        shop.close();
    }

    private void start(Shape shape, Site other) {
        Supplier<@Nullable Object> tenant = JdbcShop.TENANT::get;
        switch (shape) {
            case POOL -> shop.start(shop.pool(main));
            case DRIVER -> shop.start(main.driver());
            case POOL_ON_A_DRIVER_BEAN ->
                aboveBean(main.driver(), driver -> {
                    HikariDataSource pool = shop.pool(main);
                    pool.setDataSource(driver);
                    return pool;
                });
            case SECOND_POOL -> withSecond(beans -> shop.pool(main));
            case OWN_GUARD_ON_A_SECOND_POOL ->
                withSecond(beans -> JdbcFencingGuard.create(beans.getBean("inner", DataSource.class))
                        .dataSource());
            case LAZY -> shop.start(new LazyConnectionDataSourceProxy(shop.pool(main)));
            case TRANSACTION_AWARE -> shop.start(new TransactionAwareDataSourceProxy(shop.pool(main)));
            case TRANSACTION_AWARE_ON_A_BEAN -> aboveBean(shop.pool(main), TransactionAwareDataSourceProxy::new);
            case LOGGING -> shop.start(new ProxyDataSource(shop.pool(main)));
            case LOGGING_ON_A_BEAN -> aboveBean(shop.pool(main), ProxyDataSource::new);
            case LOGGING_ON_TRANSACTION_AWARE ->
                shop.start(new ProxyDataSource(new TransactionAwareDataSourceProxy(shop.pool(main))));
            case SCHEMA_PER_TENANT -> shop.start(new SchemaPerTenant(shop.pool(main)));
            case TENANT_TARGETS -> shop.start(new Router(tenant, shop.pool(main), Map.of("b", shop.pool(other))));
            case TENANT_BEANS ->
                aboveBean(shop.pool(other), bean -> new Router(tenant, shop.pool(main), Map.of("b", bean)));
            case TENANT_BEHIND_LAZY ->
                shop.start(new LazyConnectionDataSourceProxy(
                        new Router(tenant, shop.pool(main), Map.of("b", shop.pool(other)))));
            case TENANT_ADDED_LATER -> {
                Map<Object, Object> targets = new HashMap<>();
                shop.start(new Router(tenant, shop.pool(main), targets));
                targets.put("b", shop.pool(other));
                shop.context().getBean(Router.class).afterPropertiesSet();
            }
            case TENANT_OF_AN_OWN_ROUTER -> shop.start(new OwnRouter(shop.pool(main), shop.pool(other)));
        }
    }

    private void aboveBean(DataSource inner, UnaryOperator<DataSource> wrap) {
        shop.start(beans -> {
            beans.registerBean("inner", DataSource.class, () -> inner);
            JdbcShop.primary(beans, () -> wrap.apply(beans.getBean("inner", DataSource.class)));
        });
    }

    private void withSecond(Function<BeanFactory, DataSource> second) {
        shop.start(beans -> {
            JdbcShop.primary(beans, () -> shop.pool(main));
            beans.registerBean("inner", DataSource.class, () -> shop.pool(main));
            beans.registerBean("second", DataSource.class, () -> second.apply(beans));
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"TRANSACTION_AWARE", "SECOND_POOL", "TENANT_BEHIND_LAZY"})
    void isFenced(Shape shape) {
        Site written = shape.name().startsWith("TENANT") ? Site.shared("other") : main;
        start(shape, written);
        Sales sales = shop.sales();
        JdbcShop.asTenant("b", () -> {
            for (BiConsumer<String, Runnable> method : List.<BiConsumer<String, Runnable>>of(
                    sales::locked, sales::transactional, shop.context().getBean(Named.class)::locked)) {
                String sku = Site.newSku();
                method.accept(sku, shop.sale("plain", sku));
                method.accept(sku, shop.sale("strict", sku));
                assertThatThrownBy(shop.sale("strict", sku)::run).hasMessageContaining("did not pass the guard");
                assertThatThrownBy(() -> method.accept(sku, shop.staleSale(written, sku)))
                        .isInstanceOfAny(StaleTokenException.class, ofEndedSession(shape));

                assertThat(written.sold("plain", sku)).isOne();
                assertThat(written.sold("strict", sku)).isOne();
            }
        });
        assertThat(Applications.pools(shop.context()).values()).containsOnly(PoolState.FENCED);
    }

    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.EXCLUDE,
            names = {"TRANSACTION_AWARE", "SECOND_POOL", "TENANT_BEHIND_LAZY"})
    @Tag("nightly")
    void isFencedInAFurtherShape(Shape shape) {
        isFenced(shape);
    }

    /** Behind an unknown router, the guard cannot ask the tenant's database why it has ended a session. */
    private static Class<?> ofEndedSession(Shape shape) {
        return shape == Shape.TENANT_OF_AN_OWN_ROUTER
                ? DataAccessResourceFailureException.class
                : StaleTokenException.class;
    }

    /** A router of another library, whose targets nobody can list. */
    static class OwnRouter extends AbstractDataSource {
        private final DataSource byDefault;
        private final DataSource ofTenant;

        OwnRouter(DataSource byDefault, DataSource ofTenant) {
            this.byDefault = byDefault;
            this.ofTenant = ofTenant;
        }

        @Override
        public Connection getConnection() throws SQLException {
            return (JdbcShop.TENANT.get() == null ? byDefault : ofTenant).getConnection();
        }

        @Override
        public Connection getConnection(String user, String password) throws SQLException {
            return getConnection();
        }
    }

    /** The tenant's schema is first in the path, and has no guard. */
    static class SchemaPerTenant extends DelegatingDataSource {
        SchemaPerTenant(DataSource pool) {
            super(pool);
        }

        @Override
        public Connection getConnection() throws SQLException {
            Connection connection = super.getConnection();
            try (Statement statement = connection.createStatement()) {
                statement.execute("SET search_path = " + (JdbcShop.TENANT.get() == null ? "public" : "tenant, public"));
            }
            return connection;
        }
    }
}
