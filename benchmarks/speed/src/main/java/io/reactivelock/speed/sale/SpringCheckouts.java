package io.reactivelock.speed.sale;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.speed.subject.MeasuredLock;
import io.reactivelock.speed.subject.Subject;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spring.Locked;
import io.reactivelock.spring.client.FencingGuardAutoConfiguration;
import io.reactivelock.spring.client.ReactiveLockAutoConfiguration;
import io.reactivelock.spring.fenced.FencedAutoConfiguration;
import io.reactivelock.spring.locked.LockedAutoConfiguration;
import java.util.Objects;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import reactor.core.publisher.Mono;

/** Sales in a {@code @Transactional} method on R2DBC. The context for Redisson has no bean of Reactive Lock. */
final class SpringCheckouts {
    private SpringCheckouts() {}

    static Checkout redisson(Servers servers) {
        ConnectionPool pool = servers.r2dbcPool();
        MeasuredLock locks = Subject.REDISSON.open(servers.redis(), Subject.LEASE_TIME);
        AnnotationConfigApplicationContext context = context(pool, ItemTable.PLAIN.sql(servers.product()));
        context.refresh();
        Sales sales = context.getBean(Sales.class);
        return new ReactorCheckout(
                pool, order -> ReactorCheckout.locked(locks, order, sales.sell(order.item())), () -> {
                    locks.close();
                    context.close();
                });
    }

    static Checkout locked(Servers servers) {
        return lockedOn(ItemTable.PLAIN, servers);
    }

    static Checkout enforced(Servers servers) {
        return lockedOn(ItemTable.ENFORCED, servers);
    }

    private static Checkout lockedOn(ItemTable table, Servers servers) {
        ConnectionPool pool = servers.r2dbcPool();
        AnnotationConfigApplicationContext context = context(pool, table.sql(servers.product()));
        context.registerBean(LockBackend.class, () -> RedisLockBackend.create(servers.redis()));
        context.register(
                ReactiveLockAutoConfiguration.class,
                FencingGuardAutoConfiguration.class,
                FencedAutoConfiguration.class,
                LockedAutoConfiguration.class);
        context.refresh();
        Sales sales = context.getBean(Sales.class);
        return new ReactorCheckout(pool, order -> sales.lockAndSell(order.item(), order.lockId()), context::close);
    }

    private static AnnotationConfigApplicationContext context(ConnectionPool pool, ItemTable.Sql sql) {
        AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
        context.registerBean(ConnectionPool.class, () -> pool);
        context.registerBean(ItemTable.Sql.class, () -> sql);
        context.register(Transactions.class, Sales.class);
        return context;
    }

    /** The beans that Spring Boot defines for R2DBC. */
    @Configuration(proxyBeanMethods = false)
    @EnableTransactionManagement(proxyTargetClass = true)
    static class Transactions {
        @Bean
        R2dbcTransactionManager transactionManager(ConnectionFactory pool) {
            return new R2dbcTransactionManager(pool);
        }

        @Bean
        DatabaseClient databaseClient(ConnectionFactory pool) {
            return DatabaseClient.create(pool);
        }
    }

    static class Sales {
        private final DatabaseClient database;
        private final ItemTable.Sql sql;

        Sales(DatabaseClient database, ItemTable.Sql sql) {
            this.database = database;
            this.sql = sql;
        }

        /** Waits as long as the other forms do. */
        @Locked(name = "item:#{#lockId}", waitTime = "2m", fenced = Locked.Fencing.TRUE)
        @Transactional
        public Mono<Long> lockAndSell(int item, long lockId) {
            return sell(item);
        }

        @Transactional
        public Mono<Long> sell(int item) {
            return database.sql(sql.read())
                    .bind(0, item)
                    .map(row -> Objects.requireNonNull(row.get(0, Long.class)))
                    .one()
                    .flatMap(stock -> database.sql(sql.write())
                            .bind(0, stock - 1)
                            .bind(1, item)
                            .fetch()
                            .rowsUpdated());
        }
    }
}
