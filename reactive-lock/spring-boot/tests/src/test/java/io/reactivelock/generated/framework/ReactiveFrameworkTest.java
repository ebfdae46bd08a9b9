package io.reactivelock.generated.framework;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionFactoryOptions;
import io.reactivelock.conformance.EntryPoint;
import io.reactivelock.spring.Locked;
import java.time.Duration;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.Transactional;
import reactor.core.publisher.Mono;

class ReactiveFrameworkTest extends SpringFramework {
    @Import(Warehouse.class)
    static class Beans {
        @Bean
        ConnectionPool pool(
                @Value("r2dbc:${shop.url}") String url,
                @Value("${shop.username}") String username,
                @Value("${shop.password}") String password,
                @Value("${shop.pool-timeout}") Duration timeout) {
            ConnectionFactory driver = ConnectionFactories.get(ConnectionFactoryOptions.parse(url)
                    .mutate()
                    .option(ConnectionFactoryOptions.USER, username)
                    .option(ConnectionFactoryOptions.PASSWORD, password)
                    .build());
            return new ConnectionPool(ConnectionPoolConfiguration.builder(driver)
                    .initialSize(0)
                    .maxAcquireTime(timeout)
                    .build());
        }

        @Bean
        R2dbcTransactionManager transactions(ConnectionFactory pool) {
            return new R2dbcTransactionManager(pool);
        }
    }

    static class Warehouse {
        private final DatabaseClient database;

        Warehouse(ConnectionFactory pool) {
            database = DatabaseClient.create(pool);
        }

        public Mono<Void> read() {
            return database.sql("SELECT sold FROM stock").then();
        }

        @Locked("stock")
        @Transactional
        public Mono<Void> sell() {
            return database.sql("UPDATE stock SET sold = sold + 1").then();
        }

        @Scheduled(cron = "${shop.cron}")
        @Locked(name = "job:sell", oncePerPeriod = true)
        @Transactional
        public Mono<Void> job() {
            return database.sql("UPDATE stock SET sold = sold + 1").then();
        }
    }

    @Override
    protected EntryPoint entryPoint() {
        return EntryPoint.SPRING_REACTIVE;
    }

    @Override
    Class<?> configuration() {
        return Beans.class;
    }

    @Override
    Mono<?> read(BeanFactory beans) {
        return beans.getBean(Warehouse.class).read();
    }

    @Override
    Mono<?> sell(BeanFactory beans) {
        return beans.getBean(Warehouse.class).sell();
    }

    @Override
    Mono<?> trigger(BeanFactory beans) {
        return beans.getBean(Warehouse.class).job();
    }
}
