package io.reactivelock.spring.shapes;

import static io.reactivelock.Waiting.PATIENCE;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.blocking.HeldLock;
import io.reactivelock.spring.Locked;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** The beans of an application on JDBC. A test adds the pools. */
final class JdbcShop implements AutoCloseable {
    static final ThreadLocal<@Nullable String> TENANT = new ThreadLocal<>();

    private final List<HikariDataSource> pools = new CopyOnWriteArrayList<>();
    private final List<Class<?>> services;
    private @Nullable ConfigurableApplicationContext context;

    /**
     * @param services the classes of further beans
     */
    JdbcShop(Class<?>... services) {
        this.services = List.of(services);
    }

    /** Each method runs the test's step under the lock of an item, or in a transaction. */
    static class Sales {
        @Locked("item:#{#p0}")
        public void locked(String sku, Runnable work) {
            work.run();
        }

        @Locked("item:#{#p0}")
        @Transactional
        public void transactional(String sku, Runnable work) {
            work.run();
        }

        @Locked("item:#{#p0}")
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void apart(String sku, Runnable work) {
            work.run();
        }

        @Locked(name = "item:#{#p0}", waitTime = "100ms")
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void impatient(String sku) {}

        @Locked(name = "item:#{#p0}", fenced = Locked.Fencing.FALSE)
        @Transactional
        public void unfenced(String sku, Runnable work) {
            work.run();
        }

        @Transactional
        public void inTransaction(Runnable work) {
            work.run();
        }

        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void inNewTransaction(Runnable work) {
            work.run();
        }

        @Transactional(propagation = Propagation.NOT_SUPPORTED)
        public void withoutTransaction(Runnable work) {
            work.run();
        }

        @Transactional(readOnly = true)
        public <T> T reading(Supplier<T> work) {
            return work.get();
        }
    }

    /** Spring's router, with the key of a test. */
    static class Router extends AbstractRoutingDataSource {
        private final Supplier<@Nullable Object> key;

        Router(Supplier<@Nullable Object> key, DataSource byDefault, Map<Object, Object> targets) {
            this.key = key;
            setDefaultTargetDataSource(byDefault);
            setTargetDataSources(targets);
            afterPropertiesSet();
        }

        @Override
        protected @Nullable Object determineCurrentLookupKey() {
            return key.get();
        }
    }

    HikariDataSource pool(Site site) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(site.jdbcUrl());
        pool.setUsername(site.user());
        pool.setPassword(site.password());
        pool.setMinimumIdle(0);
        pool.setConnectionTimeout(PATIENCE.toMillis());
        pools.add(pool);
        return pool;
    }

    /** Starts with one bean, {@code dataSource}. */
    void start(DataSource source, String... properties) {
        start(beans -> primary(beans, () -> source), properties);
    }

    void start(Consumer<GenericApplicationContext> sources, String... properties) {
        context = Applications.start(
                beans -> {
                    sources.accept(beans);
                    beans.registerBean(Sales.class);
                    services.forEach(service -> beans.registerBean(service));
                    beans.registerBean(
                            DataSourceTransactionManager.class, () -> new DataSourceTransactionManager(written(beans)));
                },
                properties);
    }

    static void primary(GenericApplicationContext beans, Supplier<DataSource> source) {
        beans.registerBean("dataSource", DataSource.class, source, bean -> bean.setPrimary(true));
    }

    /** The application writes through its bean {@code second} if it has one. */
    private static DataSource written(BeanFactory beans) {
        return beans.getBean(beans.containsBean("second") ? "second" : "dataSource", DataSource.class);
    }

    ConfigurableApplicationContext context() {
        return Objects.requireNonNull(context);
    }

    Sales sales() {
        return context().getBean(Sales.class);
    }

    JdbcTemplate sql() {
        return new JdbcTemplate(written(context()));
    }

    Runnable sale(String table, String sku) {
        return () -> sql().update(Site.sale(table, sku));
    }

    /** Returns work that reads, is overtaken by the next holder, and writes. */
    Runnable staleSale(Site site, String sku) {
        return () -> {
            sql().queryForObject("SELECT count(*) FROM plain", Long.class);
            site.overtake(HeldLock.current().orElseThrow()).block(PATIENCE);
            sale("plain", sku).run();
        };
    }

    static void asTenant(@Nullable String tenant, Runnable work) {
        TENANT.set(tenant);
        try {
            work.run();
        } finally {
            TENANT.remove();
        }
    }

    @Override
    public void close() {
        if (context != null) {
            context.close();
        }
        pools.forEach(HikariDataSource::close);
    }
}
