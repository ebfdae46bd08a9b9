package io.reactivelock.spring.internal.pools;

import io.reactivelock.blocking.internal.BoundLease;
import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.blocking.internal.WrappedBorrow;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.sql.internal.JdbcSchemaProbe;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Fences a {@link DataSource} that is not a known pool, and so may be a wrapper or a router. Its targets normally have
 * their own fences, whose connections pass through unchanged. Any other connection is probed and fenced here.
 */
final class JdbcRouterFence extends JdbcPoolFence {
    final Router router;
    private final SpringDataSources spring;
    private final SharedConnectionDetector sharing = new SharedConnectionDetector();

    /** The probe results by URL and tenant. Tenants that share a URL can have different schemas. */
    private final Map<String, ProbeResult> results = new ConcurrentHashMap<>();

    /** The behaviour that depends on the kind of router. */
    interface Router {
        /** Fences the targets that can be reached. Returns true if an unfenced checkout should now be retried. */
        boolean fenceTargets(PoolFence routerFence);

        default void beforeCheckout(PoolFence routerFence) {}

        /** Returns the tenant of this thread's checkout, or null if the router is not a Hibernate tenant provider. */
        default @Nullable String tenant() {
            return null;
        }
    }

    JdbcRouterFence(
            String name,
            DataSource source,
            FencedPools pools,
            Supplier<FencingGuardOptions> options,
            SpringDataSources spring,
            Router router) {
        super(name, source, pools, options);
        this.spring = spring;
        this.router = router;
    }

    @Override
    Connection checkOut(@Nullable Object[] credentials) throws SQLException {
        return checkOut(credentials, true);
    }

    /** Retries at most once, because a router may replace its targets at every checkout. */
    private Connection checkOut(@Nullable Object[] credentials, boolean mayRetry) throws SQLException {
        List<BoundLease> leases = ThreadLeases.fencedBy(source);
        boolean holdsLock = !leases.isEmpty();
        if (holdsLock) {
            pools.markUsed();
        }
        router.beforeCheckout(this);
        Connection connection;
        try (WrappedBorrow borrow = WrappedBorrow.begin(source)) {
            connection = ThreadLeases.needsPrimary(source) ? borrowFromPrimary(credentials) : borrow(credentials);
            if (borrow.isHandled() || (isWrapper() && isLazyOrReused(connection))) {
                markAsWrapper();
                return connection;
            }
        }
        if (mayRetry && router.fenceTargets(this)) {
            connection.close();
            return checkOut(credentials, false);
        }
        if (!holdsLock || router.tenant() != null) { // by contract, a tenant provider never shares a connection
            return fenceIfSupported(connection, leases, () -> probeTarget(connection, holdsLock, false));
        }
        SharedConnectionDetector.Result result = sharing.examine(connection, () -> borrowFromPrimary(credentials));
        Connection examined = result.connection();
        return fenceIfSupported(examined, leases, () -> probeTarget(examined, true, result.isShared()));
    }

    private Connection borrowFromPrimary(@Nullable Object[] credentials) throws SQLException {
        return spring.asWriter(() -> borrowWithTimeout(credentials));
    }

    /** Returns whether a target's fence will handle the connection later, or has handled it in an earlier checkout. */
    private boolean isLazyOrReused(Connection connection) {
        return spring.isDeferred(connection)
                || (router instanceof DynamicRouter && DynamicRouter.shares(connection))
                || WrappedBorrow.isFenced(connection);
    }

    /**
     * Probes a connection's database, unless a result is cached for its URL. A caller without a lock probes only in
     * auto-commit mode, because the connection might otherwise be in a wrapper's transaction.
     *
     * @param isShared whether the data source shares the connection between callers, and commits it itself
     */
    private ProbeResult probeTarget(Connection connection, boolean holdsLock, boolean isShared) throws SQLException {
        if (!holdsLock && !pools.isUsed()) {
            return ProbeResult.of(PoolState.UNASKED);
        }
        // The fence cannot advance inside a transaction in which a tenant provider has prepared the connection.
        if (spring.isDeferred(connection) || (router.tenant() != null && JdbcSchemaProbe.isInTransaction(connection))) {
            ProbeResult hidden = ProbeResult.of(PoolState.HIDDEN);
            setProbeResult(hidden);
            return hidden;
        }
        boolean isAutoCommit = sharing.recordAutoCommit(connection);
        String key = connection.getMetaData().getURL() + " " + router.tenant();
        ProbeResult result = results.get(key);
        // The writes under a permit or a read lock are checked too, so its holder probes outside a transaction.
        if (result == null
                && !holdsLock
                && !isAutoCommit
                && (ThreadLeases.sharedIn(source).isEmpty() || JdbcSchemaProbe.isInTransaction(connection))) {
            return ProbeResult.of(PoolState.UNASKED);
        }
        if (result == null || (holdsLock && result.state().mayChange())) {
            result = runProbe(connection, holdsLock, isShared);
            results.put(key, result);
        }
        if (isShared && (result.state() == PoolState.FENCED || result.state().isReplica())) {
            throw rejectCheckout(PoolState.SHARED, null);
        }

        if (state() != PoolState.SHARED) {
            setProbeResult(result);
        }
        return result;
    }

    @Override
    void probe(Connection connection, WrappedBorrow borrow) throws SQLException {
        if (borrow.isHandled()) {
            markAsWrapper();
        } else {
            probeTarget(connection, true, false);
        }
    }
}
