package io.reactivelock.network;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spring.Locked;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.MapPropertySource;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import reactor.core.publisher.Mono;

/** A Spring application with {@code @Locked} on R2DBC, and the beans that Spring Boot would define. */
@Configuration(proxyBeanMethods = false)
@EnableAutoConfiguration
@EnableTransactionManagement(proxyTargetClass = true)
class SpringOnR2dbc {

    static Increments start(Function<ConnectionFactory, LockBackend> store, Duration lease) {
        ConnectionPool pool = PlainServices.pool();
        AnnotationConfigApplicationContext context = context(lease);
        context.registerBean(ConnectionPool.class, () -> pool);
        context.registerBean(LockBackend.class, () -> store.apply(context.getBean(ConnectionFactory.class)));
        context.register(SpringOnR2dbc.class, Counters.class);
        context.refresh();
        Counters counters = context.getBean(Counters.class);
        return new Increments(
                (id, counter) -> counters.increment(id, counter).block(), () -> PlainServices.borrowed(pool));
    }

    static AnnotationConfigApplicationContext context(Duration lease) {
        AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
        context.getEnvironment()
                .getPropertySources()
                .addFirst(new MapPropertySource("run", Map.of("reactive-lock.defaults.lease-time", lease.toString())));
        return context;
    }

    @Bean
    R2dbcTransactionManager transactionManager(ConnectionFactory pool) {
        return new R2dbcTransactionManager(pool);
    }

    @Bean
    DatabaseClient databaseClient(ConnectionFactory pool) {
        return DatabaseClient.create(pool);
    }

    static class Counters {

        private final DatabaseClient database;

        Counters(DatabaseClient database) {
            this.database = database;
        }

        @Locked(name = "#{#counter}", fenced = Locked.Fencing.TRUE)
        @Transactional
        public Mono<Long> increment(String id, String counter) {
            return database.sql(Increments.READ)
                    .bind(0, counter)
                    .map(row -> Objects.requireNonNull(row.get(0, Long.class)) + 1)
                    .one()
                    .delayElement(Increments.THINKING)
                    .delayUntil(next -> database.sql(Increments.WRITE)
                            .bind(0, next)
                            .bind(1, counter)
                            .then())
                    .delayUntil(next -> database.sql(Increments.NOTE)
                            .bind(0, id)
                            .bind(1, counter)
                            .bind(2, next)
                            .then());
        }
    }
}
