package io.reactivelock.speed.sale;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.LockClient;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.jdbc.JdbcLockBackend;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.speed.subject.Redisson;
import io.reactivelock.speed.subject.Subject;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.PersistenceConfiguration;
import jakarta.persistence.Table;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.redisson.api.RedissonClient;

/** Sales with Hibernate on JDBC. */
final class JpaCheckout {
    private interface Locks {
        void runLocked(Order order, Runnable work);
    }

    @Entity
    @Table(name = "item")
    static class Item {
        @Id
        int id;

        long stock;
    }

    private JpaCheckout() {}

    private static Checkout on(DataSource source, Locks locks, Runnable closeClients) {
        EntityManagerFactory entities = new PersistenceConfiguration("shop")
                .managedClass(Item.class)
                .property("jakarta.persistence.nonJtaDataSource", source)
                .createEntityManagerFactory();
        Consumer<Order> sale = order -> locks.runLocked(
                order, () -> entities.runInTransaction(manager -> manager.find(Item.class, order.item()).stock--));
        return new ThreadCheckout(sale, () -> {
            entities.close();
            closeClients.run();
        });
    }

    static Checkout redisson(Servers servers) {
        HikariDataSource pool = servers.jdbcPool();
        RedissonClient redisson = Redisson.client(servers.redis(), Subject.LEASE_TIME);
        Locks locks = (order, work) -> ThreadCheckout.locked(redisson.getLock(order.lockName()), work);
        return on(pool, locks, () -> {
            redisson.shutdown();
            pool.close();
        });
    }

    static Checkout fenced(Servers servers) {
        HikariDataSource pool = servers.jdbcPool();
        LockClient client = LockClient.create(RedisLockBackend.create(servers.redis()));
        return guarded(pool, client);
    }

    static Checkout sameDatabase(Servers servers) {
        HikariDataSource pool = servers.jdbcPool();
        LockClient client = LockClient.create(JdbcLockBackend.create(pool).replyTimeout(Servers.REPLY_TIMEOUT));
        return guarded(pool, client);
    }

    private static Checkout guarded(HikariDataSource pool, LockClient client) {
        BlockingLockClient blocking = BlockingLockClient.create(client);
        Locks locks = (order, work) -> blocking.runWithLock(order.request(), lease -> work.run());
        return on(JdbcFencingGuard.create(pool).dataSource(), locks, () -> {
            client.close().block();
            pool.close();
        });
    }
}
