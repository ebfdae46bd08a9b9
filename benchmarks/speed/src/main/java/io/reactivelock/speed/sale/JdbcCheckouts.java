package io.reactivelock.speed.sale;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.LockClient;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.speed.harness.BenchmarkException;
import io.reactivelock.speed.subject.JdbcRivals;
import io.reactivelock.speed.subject.Redisson;
import io.reactivelock.speed.subject.Subject;
import io.reactivelock.spring.Locked;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import javax.sql.DataSource;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.redisson.api.RFencedLock;
import org.redisson.api.RedissonClient;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.integration.jdbc.lock.JdbcLockRegistry;

/** The same {@link JdbcSale} under our two blocking setups, and under each lock that their users would pick instead. */
final class JdbcCheckouts {
    /** ShedLock cannot wait, and reports a deadlock in its table as a held lock. Only a free lock is measured. */
    private static final int SHEDLOCK_TRIES = 100;

    private JdbcCheckouts() {}

    static Checkout noLock(Servers servers) {
        HikariDataSource pool = servers.jdbcPool();
        return new ThreadCheckout(new JdbcSale(pool)::sell, pool::close);
    }

    static Checkout redisson(Servers servers) {
        HikariDataSource pool = servers.jdbcPool();
        JdbcSale sale = new JdbcSale(pool);
        RedissonClient redisson = Redisson.client(servers.redis(), Subject.LEASE_TIME);
        Consumer<Order> locked =
                order -> ThreadCheckout.locked(redisson.getLock(order.lockName()), () -> sale.sell(order));
        return new ThreadCheckout(locked, () -> {
            redisson.shutdown();
            pool.close();
        });
    }

    static Checkout ownFence(Servers servers) {
        servers.jdbc().execute(JdbcSale.ADD_OWN_FENCES);
        HikariDataSource pool = servers.jdbcPool();
        JdbcSale sale = new JdbcSale(pool);
        RedissonClient redisson = Redisson.client(servers.redis(), Subject.LEASE_TIME);
        Consumer<Order> locked = order -> {
            RFencedLock lock = redisson.getFencedLock(order.lockName());
            long token = lock.lockAndGetToken();
            try {
                sale.sell(order, OptionalLong.of(token));
            } finally {
                lock.unlock();
            }
        };
        return new ThreadCheckout(locked, () -> {
            redisson.shutdown();
            pool.close();
        });
    }

    static Checkout fenced(Servers servers) {
        HikariDataSource pool = servers.jdbcPool();
        JdbcSale sale = new JdbcSale(JdbcFencingGuard.create(pool).dataSource());
        LockClient client = LockClient.create(RedisLockBackend.create(servers.redis()));
        BlockingLockClient locks = BlockingLockClient.create(client);
        return new ThreadCheckout(order -> locks.runWithLock(order.request(), lease -> sale.sell(order)), () -> {
            client.close().block();
            pool.close();
        });
    }

    static Checkout springIntegration(Servers servers) {
        HikariDataSource pool = servers.jdbcPool();
        JdbcSale sale = new JdbcSale(pool);
        JdbcLockRegistry registry = JdbcRivals.springIntegration(pool);
        return new ThreadCheckout(
                order -> ThreadCheckout.locked(registry.obtain(order.lockName()), () -> sale.sell(order)), pool::close);
    }

    /** The auto-configuration wires the locks and the fence, so that this setup cannot differ from the default. */
    static Checkout starter(Servers servers) {
        AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
        context.registerBean("dataSource", HikariDataSource.class, servers::jdbcPool);
        context.register(Application.class, Sales.class);
        context.refresh();
        Sales sales = context.getBean(Sales.class);
        return new ThreadCheckout(order -> sales.sell(order, order.lockId()), context::close);
    }

    static Checkout shedLock(Servers servers) {
        HikariDataSource pool = servers.jdbcPool();
        JdbcSale sale = new JdbcSale(pool);
        LockProvider locks = JdbcRivals.shedLock(pool);
        Consumer<Order> locked = order -> {
            SimpleLock lock = lock(locks, order.lockName());
            try {
                sale.sell(order);
            } finally {
                lock.unlock();
            }
        };
        return new ThreadCheckout(locked, pool::close);
    }

    private static SimpleLock lock(LockProvider locks, String name) {
        LockConfiguration wanted = new LockConfiguration(Instant.now(), name, Subject.LEASE_TIME, Duration.ZERO);
        for (int i = 0; i < SHEDLOCK_TRIES; i++) {
            Optional<SimpleLock> lock = locks.lock(wanted);
            if (lock.isPresent()) {
                return lock.get();
            }
        }
        throw new BenchmarkException("ShedLock refused the free lock " + name + " " + SHEDLOCK_TRIES + " times.");
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    static class Application {}

    static class Sales {
        private final JdbcSale sale;

        Sales(DataSource pool) {
            this.sale = new JdbcSale(pool);
        }

        /** Waits as long as the other forms do. */
        @Locked(name = "item:#{#lockId}", waitTime = "2m")
        public void sell(Order order, long lockId) {
            sale.sell(order);
        }
    }
}
