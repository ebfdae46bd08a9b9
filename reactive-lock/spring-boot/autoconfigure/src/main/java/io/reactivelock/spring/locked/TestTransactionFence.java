package io.reactivelock.spring.locked;

import io.reactivelock.FencingToken;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.BlockingLockClient.Work;
import io.reactivelock.blocking.HeldLock;
import io.reactivelock.blocking.internal.BlockingCalls;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.sql.internal.pools.KnownPools;
import io.reactivelock.sql.internal.pools.UnpooledSource;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.util.Map;
import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.core.InfrastructureProxy;
import org.springframework.jdbc.datasource.AbstractDataSource;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import reactor.core.publisher.Mono;

/**
 * The fence of a locked method inside the transaction of a test. That transaction began before the lock, and can span
 * several leases, so each lease is checked in it. Enforced tables then accept its writes.
 */
final class TestTransactionFence {
    private TestTransactionFence() {}

    /** Tells whether the method will write in the transaction of a test. */
    static boolean apply(FencingGuard guard) {
        return guard instanceof JdbcFencingGuard
                && !BlockingTransactionPolicy.isAdmitted()
                && BlockingTransactionPolicy.isOfTest();
    }

    /** The locks of an earlier test can have left a higher fence. The rejection would abort the whole transaction. */
    static LockRequest above(LockRequest request, FencingGuard guard) {
        return HeldLock.current(request.name()).isPresent()
                ? request
                : request.tokenAbove(
                        BlockingCalls.awaitUninterruptibly(besidePool(guard).highestToken(request.name()))
                                .map(FencingToken::value)
                                .orElse(0L));
    }

    static Work<Optional<Object>, Throwable> before(Work<Optional<Object>, Throwable> work, FencingGuard guard) {
        return lease -> {
            // The check needs a fence. A later advance would wait for the test's transaction, so the check raises it.
            FencingGuard beside = besidePool(guard);
            BlockingCalls.awaitUninterruptibly(beside.highestToken(lease.name())
                    .switchIfEmpty(beside.advance(lease.name(), lease.token()).then(Mono.empty())));
            for (Map.Entry<Object, Object> bound : Map.copyOf(TransactionSynchronizationManager.getResourceMap())
                    .entrySet()) {
                if (bound.getValue() instanceof ConnectionHolder holder && leadsTo(bound.getKey(), guard.fence())) {
                    Connection connection = DataSourceUtils.getTargetConnection(holder.getConnection());
                    ((JdbcFencingGuard) guard).check(connection, lease.name(), lease.token());
                }
            }
            return work.run(lease);
        };
    }

    /**
     * Returns a guard that logs in by itself, if the pool allows that. The test may hold the pool's only connection.
     */
    private static FencingGuard besidePool(FencingGuard guard) {
        try {
            return KnownPools.unpooledSource((DataSource) guard.fence())
                    .<FencingGuard>map(unpooled -> JdbcFencingGuard.create(new Logins(unpooled), guard.options()))
                    .orElse(guard);
        } catch (SQLException unknownWrapper) {
            return guard;
        }
    }

    private static final class Logins extends AbstractDataSource {
        private final UnpooledSource unpooled;

        Logins(UnpooledSource unpooled) {
            this.unpooled = unpooled;
        }

        @Override
        public Connection getConnection() throws SQLException {
            return unpooled.connect();
        }

        @Override
        public Connection getConnection(String user, String password) throws SQLException {
            throw new SQLFeatureNotSupportedException("the pool chooses the login");
        }
    }

    private static boolean leadsTo(@Nullable Object source, Object pool) {
        Object own = source instanceof InfrastructureProxy proxy ? proxy.getWrappedObject() : source;
        return own == pool
                || (own instanceof DelegatingDataSource wrapper && leadsTo(wrapper.getTargetDataSource(), pool));
    }
}
