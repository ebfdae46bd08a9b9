package io.reactivelock.spring.shapes;

import static io.reactivelock.Waiting.PATIENCE;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.Result;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.spring.Locked;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.r2dbc.connection.ConnectionFactoryUtils;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.r2dbc.connection.TransactionAwareConnectionFactoryProxy;
import org.springframework.r2dbc.connection.lookup.AbstractRoutingConnectionFactory;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.NoTransactionException;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** The beans of an application on R2DBC. A test adds the pools. */
final class R2dbcShop implements AutoCloseable {
    private final List<ConnectionPool> pools = new CopyOnWriteArrayList<>();
    private @Nullable ConfigurableApplicationContext context;

    /** Each method runs the test's step under the lock of an item, or in a transaction. */
    static class Sales {
        @Locked("item:#{#p0}")
        public Mono<Void> locked(String sku, Mono<Void> work) {
            return work;
        }

        @Locked("item:#{#p0}")
        @Transactional
        public Mono<Void> transactional(String sku, Mono<Void> work) {
            return work;
        }

        @Locked("item:#{#p0}")
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public Mono<Void> apart(String sku, Mono<Void> work) {
            return work;
        }

        @Locked(name = "item:#{#p0}", waitTime = "100ms")
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public Flux<Integer> impatient(String sku) {
            return Flux.just(1);
        }

        @Locked(name = "item:#{#p0}", onBusy = Locked.OnBusy.SKIP)
        public Mono<Boolean> ifFree(String sku) {
            return Mono.just(true);
        }

        @Locked(name = "item:#{#p0}", fenced = Locked.Fencing.FALSE)
        @Transactional
        public Mono<Void> unfenced(String sku, Mono<Void> work) {
            return work;
        }

        @Transactional
        public Mono<Void> inTransaction(Mono<Void> work) {
            return work;
        }

        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public Mono<Void> inNewTransaction(Mono<Void> work) {
            return work;
        }
    }

    /** Spring's router, with the key {@code tenant} of the Context. */
    static class Router extends AbstractRoutingConnectionFactory {
        Router(ConnectionFactory byDefault, Map<?, ?> targets) {
            setDefaultTargetConnectionFactory(byDefault);
            setTargetConnectionFactories(targets);
            afterPropertiesSet();
        }

        @Override
        protected Mono<Object> determineCurrentLookupKey() {
            return Mono.deferContextual(context -> Mono.justOrEmpty(context.getOrEmpty("tenant")));
        }
    }

    static ConnectionFactory driver(Site site) {
        return ConnectionFactories.get(site.r2dbcUrl());
    }

    ConnectionPool pool(Site site) {
        return pool(driver(site));
    }

    ConnectionPool pool(ConnectionFactory driver) {
        return pool(driver, 10);
    }

    ConnectionPool pool(ConnectionFactory driver, int size) {
        ConnectionPool pool = new ConnectionPool(ConnectionPoolConfiguration.builder(driver)
                .initialSize(0)
                .maxSize(size)
                .build());
        pools.add(pool);
        return pool;
    }

    /** Starts with one bean, {@code connectionFactory}. */
    void start(ConnectionFactory factory, String... properties) {
        start(beans -> primary(beans, () -> factory), properties);
    }

    void start(Consumer<GenericApplicationContext> factories, String... properties) {
        boolean hasUrl = Stream.of(properties).anyMatch(property -> property.startsWith("spring.r2dbc.url="));
        context = Applications.start(
                beans -> {
                    factories.accept(beans);
                    beans.registerBean(Sales.class);
                    beans.registerBean(
                            R2dbcTransactionManager.class, () -> new R2dbcTransactionManager(managed(beans)));
                },
                Stream.concat(
                                hasUrl ? Stream.empty() : Stream.of("spring.r2dbc.url=r2dbc:postgresql:"),
                                Stream.of(properties))
                        .toArray(String[]::new));
    }

    static void primary(GenericApplicationContext beans, Supplier<ConnectionFactory> factory) {
        beans.registerBean("connectionFactory", ConnectionFactory.class, factory, bean -> bean.setPrimary(true));
    }

    /** The application writes through its bean {@code second} if it has one. */
    private static ConnectionFactory written(BeanFactory beans) {
        return beans.getBean(beans.containsBean("second") ? "second" : "connectionFactory", ConnectionFactory.class);
    }

    /** Spring requires that the manager gets the target of its transaction-aware proxy. */
    private static ConnectionFactory managed(BeanFactory beans) {
        ConnectionFactory factory = written(beans);
        return factory instanceof TransactionAwareConnectionFactoryProxy aware
                ? aware.getTargetConnectionFactory()
                : factory;
    }

    ConfigurableApplicationContext context() {
        return Objects.requireNonNull(context);
    }

    Sales sales() {
        return context().getBean(Sales.class);
    }

    /** Spring's client finds the transaction by itself, and plain code needs the transaction-aware proxy for that. */
    private <T> Flux<T> inConnection(Function<Connection, Flux<T>> work) {
        ConnectionFactory factory = written(context());
        // Spring forgets the connection of a transaction if its proxy is closed.
        return factory instanceof TransactionAwareConnectionFactoryProxy aware
                ? Flux.usingWhen(
                        factory.create(),
                        work,
                        connection -> ConnectionFactoryUtils.currentConnectionFactory(
                                        aware.getTargetConnectionFactory())
                                .then()
                                .onErrorResume(NoTransactionException.class, none -> Mono.from(connection.close())))
                : DatabaseClient.create(factory).inConnectionMany(work);
    }

    Mono<Void> execute(String sql) {
        return inConnection(connection ->
                        Flux.from(connection.createStatement(sql).execute()).flatMap(Result::getRowsUpdated))
                .then();
    }

    Mono<Long> number(String sql) {
        return inConnection(connection -> Flux.from(
                                connection.createStatement(sql).execute())
                        .flatMap(result -> result.map(row -> Objects.requireNonNull(row.get(0, Long.class)))))
                .single();
    }

    Mono<Void> sale(String table, String sku) {
        return execute(Site.sale(table, sku));
    }

    /** Returns work that reads, is overtaken by the next holder, and writes. */
    Mono<Void> staleSale(Site site, String sku) {
        return number("SELECT count(*) FROM plain")
                .then(FencingGuard.currentLease())
                .publishOn(Schedulers.boundedElastic())
                .flatMap(site::overtake)
                .then(sale("plain", sku));
    }

    static <T> Mono<T> asTenant(String tenant, Mono<T> work) {
        return work.contextWrite(context -> context.put("tenant", tenant));
    }

    @Override
    public void close() {
        if (context != null) {
            context.close();
        }
        pools.forEach(pool -> pool.disposeLater().block(PATIENCE));
    }
}
