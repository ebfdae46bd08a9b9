package io.reactivelock.generated.cancellation;

import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.PoolMetrics;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.LockClient;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.generated.Database;
import io.reactivelock.generated.Patience;
import io.reactivelock.spring.LockProfiles;
import io.reactivelock.spring.Locked;
import io.reactivelock.spring.fenced.FencedAutoConfiguration;
import io.reactivelock.spring.idempotency.IdempotencyAutoConfiguration;
import io.reactivelock.spring.idempotency.IdempotencyCaller;
import io.reactivelock.spring.idempotency.Idempotent;
import io.reactivelock.spring.locked.LockedAutoConfiguration;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.web.context.reactive.AnnotationConfigReactiveWebApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.MapPropertySource;
import org.springframework.http.server.reactive.HttpHandler;
import org.springframework.mock.http.server.reactive.MockServerHttpRequest;
import org.springframework.mock.http.server.reactive.MockServerHttpResponse;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.r2dbc.connection.lookup.AbstractRoutingConnectionFactory;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.reactive.config.EnableWebFlux;
import org.springframework.web.server.adapter.WebHttpHandlerBuilder;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A WebFlux application. Like an HTTP server, the test cancels the handler's subscription for a disconnect. */
final class WebFluxBank implements Bank {
    private final AnnotationConfigReactiveWebApplicationContext application =
            new AnnotationConfigReactiveWebApplicationContext();
    private final List<ConnectionPool> pools = new ArrayList<>();
    private final String path;
    private final HttpHandler handler;

    /** The route from the transactions to their pool. */
    enum Pools {
        SINGLE,
        ROUTED,
        /** The guard has another pool than the transactions. */
        ADDITIONAL
    }

    WebFluxBank(Database database, LockClient locks, Pools layout, String path) {
        this.path = path;
        application.registerBean(
                "primary",
                ConnectionFactory.class,
                () -> layout == Pools.ROUTED ? new Router(pool(database)) : pool(database),
                bean -> bean.setPrimary(true));
        if (layout == Pools.ADDITIONAL) {
            application.registerBean("bookings", ConnectionFactory.class, () -> pool(database));
        } else {
            application.registerAlias("primary", "bookings");
        }
        application.getBeanFactory().registerSingleton("locks", locks);
        application.register(
                Beans.class, Transfers.class, path.equals("/idempotent") ? IdempotentEndpoint.class : Endpoints.class);
        Patience.await(
                "the schema",
                R2dbcFencingGuard.create(ConnectionFactories.get(database.r2dbcUrl()), Patience.OPTIONS)
                        .createSchema());
        // The test skips hours while the pool is exhausted, so a sweep would time out.
        application
                .getEnvironment()
                .getPropertySources()
                .addFirst(new MapPropertySource("test", Map.of("reactive-lock.idempotency.sweep-interval", "24h")));
        application.refresh();
        this.handler = WebHttpHandlerBuilder.applicationContext(application).build();
    }

    private ConnectionPool pool(Database database) {
        ConnectionPool pool = R2dbcBank.pool(database, poolSize());
        pools.add(pool);
        return pool;
    }

    @Override
    public Mono<Void> lockedTransfer(int id) {
        MockServerHttpRequest request = MockServerHttpRequest.post(path + "/" + id)
                .header("Idempotency-Key", UUID.randomUUID().toString())
                .build();
        MockServerHttpResponse response = new MockServerHttpResponse();
        return handler.handle(request, response)
                .then(Mono.defer(response::getBodyAsString))
                .doOnSuccess(body -> assertThat(body).isEqualTo("stored"))
                .then();
    }

    @Override
    public Mono<Void> plainTransfer(int id, Mono<Void> pause) {
        Transfers transfers = application.getBean(Transfers.class);
        return transfers.inNewTransaction(transfers.book(id, pause));
    }

    @Override
    public Mono<Void> autoCommitTransfer(int id) {
        return application.getBean(Transfers.class).execute(Bank.insertBoth(id));
    }

    @Override
    public Map<String, Mono<Void>> otherTransactions() {
        if (!path.equals("/transactional")) {
            return Map.of(); // they do not depend on the endpoint
        }
        Transfers transfers = application.getBean(Transfers.class);
        ConnectionFactory pool = application.getBean("bookings", ConnectionFactory.class);
        Mono<Void> query = transfers.execute("SELECT count(*) FROM booking");
        Function<Connection, Mono<Void>> byHand = tx -> Mono.from(tx.beginTransaction())
                .then(R2dbcBank.execute(tx, UPDATE))
                .then(Mono.defer(() -> Mono.from(tx.commitTransaction())));
        Function<Connection, Mono<Void>> rollBack =
                tx -> Mono.from(tx.rollbackTransaction()).then(Mono.from(tx.close()));
        return Map.of(
                "a transaction without a lock", transfers.inNewTransaction(transfers.execute(UPDATE)),
                "a read-only transaction", transfers.readOnly(query),
                "a locked read-only transaction", transfers.lockedReadOnly(query),
                "a transaction that only closes", Mono.usingWhen(pool.create(), byHand, Connection::close),
                "a transaction that rolls back", Mono.usingWhen(pool.create(), byHand, rollBack),
                "a transaction without cleanup",
                        Mono.from(pool.create()).flatMap(tx -> byHand.apply(tx).then(Mono.from(tx.close()))));
    }

    /** An idempotent request continues after a disconnect, and keeps its connection until it ends. */
    @Override
    public Mono<Void> whenIdle() {
        PoolMetrics pool = pools.get(0).getMetrics().orElseThrow();
        return path.equals("/idempotent")
                ? Flux.interval(Duration.ofMillis(10))
                        .takeUntil(tick -> pool.acquiredSize() == 0)
                        .then()
                : Mono.empty();
    }

    @Override
    public int poolSize() {
        return path.equals("/transactional") ? 1 : 2;
    }

    @Override
    public boolean abandonsConnections() {
        return path.equals("/requires-new");
    }

    @Override
    public void close() {
        application.close();
        pools.forEach(pool -> pool.disposeLater().subscribe());
    }

    @Configuration(proxyBeanMethods = false)
    @EnableWebFlux
    @EnableTransactionManagement
    @ImportAutoConfiguration({
        LockedAutoConfiguration.class,
        FencedAutoConfiguration.class,
        IdempotencyAutoConfiguration.class
    })
    static class Beans {
        @Bean
        R2dbcFencingGuard guard(ConnectionFactory primary) {
            return R2dbcFencingGuard.create(primary, Patience.OPTIONS);
        }

        @Bean
        R2dbcTransactionManager transactions(@Qualifier("bookings") ConnectionFactory pool) {
            return new R2dbcTransactionManager(pool);
        }

        @Bean
        LockProfiles profiles() {
            return new LockProfiles(ACCOUNT, Map.of());
        }

        @Bean
        IdempotencyCaller caller() {
            return exchange -> Mono.just("customer");
        }
    }

    static class Router extends AbstractRoutingConnectionFactory {
        Router(ConnectionFactory target) {
            setDefaultTargetConnectionFactory(target);
            setTargetConnectionFactories(Map.of());
        }

        @Override
        protected Mono<Object> determineCurrentLookupKey() {
            return Mono.empty();
        }
    }

    static class Transfers {
        private final DatabaseClient client;

        Transfers(@Qualifier("bookings") ConnectionFactory pool) {
            this.client = DatabaseClient.create(pool);
        }

        public Mono<Void> book(int id, Mono<Void> pause) {
            Mono<Void> insert = execute(Bank.insert(id));
            return insert.then(pause).then(insert);
        }

        public Mono<Void> execute(String sql) {
            return client.sql(sql).then();
        }

        /** With an isolation level, the drivers for MySQL need two statements to begin. */
        @Transactional(readOnly = true, isolation = Isolation.SERIALIZABLE)
        public Mono<Void> readOnly(Mono<Void> work) {
            return work;
        }

        @Locked("account")
        @Transactional(readOnly = true)
        public Mono<Void> lockedReadOnly(Mono<Void> work) {
            return work;
        }

        @Locked("account")
        @Transactional
        public Mono<Void> locked(Mono<Void> work) {
            return work;
        }

        @Locked("account")
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public Mono<Void> lockedInNewTransaction(Mono<Void> work) {
            return work;
        }

        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public Mono<Void> inNewTransaction(Mono<Void> work) {
            return work;
        }
    }

    @RestController
    record Endpoints(Transfers transfers) {
        @PostMapping("/transactional/{id}")
        Mono<String> transactional(@PathVariable int id) {
            return transfers.locked(transfers.book(id, Mono.empty())).thenReturn("stored");
        }

        @PostMapping("/requires-new/{id}")
        Mono<String> requiresNew(@PathVariable int id) {
            return transfers
                    .locked(transfers.inNewTransaction(transfers.book(id, Mono.empty())))
                    .thenReturn("stored");
        }
    }

    @RestController
    record IdempotentEndpoint(Transfers transfers) {
        @Idempotent
        @PostMapping("/idempotent/{id}")
        Mono<String> idempotent(@PathVariable int id) {
            return transfers
                    .lockedInNewTransaction(Mono.empty())
                    .then(transfers.book(id, Mono.empty()))
                    .thenReturn("stored");
        }
    }
}
