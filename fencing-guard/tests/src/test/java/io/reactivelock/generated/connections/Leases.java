package io.reactivelock.generated.connections;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.generated.Database;
import io.reactivelock.generated.Patience;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.time.Duration;
import reactor.core.publisher.Mono;
import reactor.util.retry.Retry;

/** Grants leases, and plays the next holder. That one only advances the fence, so the client still trusts its lease. */
final class Leases implements AutoCloseable {
    private static final Holder SUCCESSOR = new Holder(1, 1);

    /** An advance waits a part of this time for an open transaction. One that runs out of it is repeated. */
    private static final Duration SHORT_WAIT = Duration.ofMillis(250);

    private final LockClient locks = LockClient.create(InMemoryLockBackend.create());
    private final HikariDataSource pool;
    private final JdbcFencingGuard successor;
    private long names;

    Leases(Database database) {
        try (HikariDataSource installer = pool(database)) {
            JdbcFencingGuard.create(installer, Patience.OPTIONS).createSchema();
        }
        this.pool = pool(database);
        this.successor = JdbcFencingGuard.create(pool, Patience.OPTIONS.lockTimeout(SHORT_WAIT));
    }

    private static HikariDataSource pool(Database database) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(database.jdbcUrl());
        pool.setMaximumPoolSize(1);
        pool.setConnectionTimeout(Patience.LEASE.toMillis());
        return pool;
    }

    Lease acquire() {
        return acquire("lock:" + names++);
    }

    /** Releases a lease, and returns the next one of its lock. */
    Lease next(Lease lease) {
        release(lease);
        return acquire(lease.name());
    }

    private Lease acquire(String name) {
        return Patience.await("a lease", locks.acquire(LockRequest.of(name).leaseTime(Patience.LEASE)));
    }

    void release(Lease lease) {
        Patience.await("a release", lease.release());
    }

    void supersede(Lease lease) {
        FencingToken higher = new FencingToken(lease.token().value() + 1, SUCCESSOR);
        Patience.await(
                "the next holder's advance",
                Mono.defer(() -> successor.advance(lease.name(), higher))
                        .retryWhen(Retry.max(Patience.LIMIT.dividedBy(SHORT_WAIT))
                                .filter(FencingGuardException.class::isInstance)));
    }

    @Override
    public void close() {
        pool.close();
        Patience.await("the end of the lock client", locks.close());
    }
}
