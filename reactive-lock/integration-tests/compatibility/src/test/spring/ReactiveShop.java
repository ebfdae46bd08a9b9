package shop;

import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spring.Locked;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.r2dbc.connection.lookup.AbstractRoutingConnectionFactory;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Locked methods on a pool, on the driver, and behind a router whose tenant has no guard. */
@EnableAutoConfiguration
@EnableTransactionManagement
public class ReactiveShop {
    private static final LockBackend LOCKS = InMemoryLockBackend.create();
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    public static class Service {
        @Locked("item:#{#p0}")
        public Mono<Object> locked(String sku, Mono<Object> work) { return work; }

        @Locked("item:#{#p0}") @Transactional
        public Mono<Object> transactional(String sku, Mono<Object> work) { return work; }

        @Locked("item:#{#p0}")
        public Flux<Object> stream(String sku, Flux<Object> work) { return work; }

        @Locked(name = "item:#{#p0}", onBusy = Locked.OnBusy.SKIP, fenced = Locked.Fencing.FALSE)
        public Mono<Object> ifFree(String sku, Mono<Object> work) { return work; }

        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public Mono<Object> apart(Mono<Object> work) { return work; }

        @Transactional(readOnly = true)
        public Mono<Object> reading(Mono<Object> work) { return work; }
    }

    public static class Router extends AbstractRoutingConnectionFactory {
        @Override
        protected Mono<Object> determineCurrentLookupKey() {
            return Mono.deferContextual(context -> Mono.justOrEmpty(context.getOrEmpty("tenant")));
        }
    }

    public static void main(String[] arguments) {
        String url = arguments[0];
        DatabaseClient.create(ConnectionFactories.get(url)).sql("CREATE DATABASE tenant").then().block(PATIENCE);
        ConnectionFactory tenant = ConnectionFactories.get(url.replaceFirst("/postgres$", "/tenant"));
        for (ConnectionFactory database : List.of(ConnectionFactories.get(url), tenant)) {
            DatabaseClient.create(database).sql("CREATE TABLE sale (id serial, sku text UNIQUE)").then().block(PATIENCE);
        }
        Router router = new Router();
        router.setDefaultTargetConnectionFactory(ConnectionFactories.get(url));
        router.setTargetConnectionFactories(Map.of("north", tenant));
        run("pool", ConnectionFactories.get(url.replace("r2dbc:", "r2dbc:pool:")), tenant);
        run("driver", ConnectionFactories.get(url), tenant);
        run("router", router, tenant);
        System.exit(0);
    }

    private static void run(String shape, ConnectionFactory primary, ConnectionFactory foreign) {
        try (ConfigurableApplicationContext context = start(primary)) {
            Service service = context.getBean(Service.class);
            DatabaseClient sql = DatabaseClient.create(context.getBean(ConnectionFactory.class));
            Mono<Object> count = sql.sql("SELECT count(*) FROM sale").map(row -> row.get(0)).one();
            Mono<Object> failure = Mono.error(ArithmeticException::new);
            Map<String, Mono<?>> cases = new LinkedHashMap<>();
            cases.put("auto-commit", service.locked("a", sell(sql, shape + 1)));
            cases.put("commit", service.transactional("a", sell(sql, shape + 2).then(count)));
            cases.put("rollback", service.transactional("a", sell(sql, shape + 3).then(failure)));
            cases.put("duplicate", service.locked("a", sell(sql, shape + 1).onErrorReturn("duplicate")));
            cases.put("inner commit", service.transactional("a", service.apart(sell(sql, shape + 4)).then(failure)));
            cases.put("two locks", service.locked("a", service.transactional("b", sell(sql, shape + 5))));
            cases.put("read-only", service.locked("a", service.reading(count)));
            cases.put("skip", service.locked("a", Mono.defer(
                    () -> Mono.fromFuture(service.ifFree("a", count).defaultIfEmpty("skipped").toFuture()))));
            cases.put("stream", service.stream("a", sql.sql("SELECT generate_series(1, 500)").map(row -> row.get(0)).all())
                    .count());
            cases.put("tenant", service.locked("a", sell(sql, shape + 6).then(count)
                    .contextWrite(own -> own.put("tenant", "north"))));
            cases.put("foreign database", service.locked("a", sell(DatabaseClient.create(foreign), shape + 7)));
            cases.forEach((name, call) -> System.out.println("result " + shape + ", " + name + ": " + call
                    .map(String::valueOf)
                    .onErrorResume(e -> Mono.just(e instanceof ArithmeticException ? "own error" : "unexpected " + e))
                    .block(PATIENCE) + ", stored " + count.block(PATIENCE)));
        }
    }

    private static Mono<Object> sell(DatabaseClient sql, String sku) {
        return sql.sql("INSERT INTO sale (sku) VALUES ($1)").bind(0, sku).fetch().rowsUpdated().cast(Object.class);
    }

    private static ConfigurableApplicationContext start(ConnectionFactory primary) {
        List<String> others = new ArrayList<>(ImportCandidates.load(AutoConfiguration.class, null).getCandidates());
        others.removeIf(name -> name.startsWith("io.reactivelock.") || name.endsWith(".AopAutoConfiguration"));
        return new SpringApplicationBuilder(ReactiveShop.class)
                .web(WebApplicationType.NONE)
                .properties("spring.autoconfigure.exclude=" + String.join(",", others), "logging.level.root=error",
                        "reactive-lock.initialize-schema=always")
                .initializers((GenericApplicationContext beans) -> {
                    beans.registerBean(LockBackend.class, () -> LOCKS);
                    beans.registerBean(Service.class);
                    beans.registerBean(ConnectionFactory.class, () -> primary);
                    beans.registerBean(R2dbcTransactionManager.class,
                            () -> new R2dbcTransactionManager(beans.getBean(ConnectionFactory.class)));
                })
                .run();
    }
}
