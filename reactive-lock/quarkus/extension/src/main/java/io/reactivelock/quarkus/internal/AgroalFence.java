package io.reactivelock.quarkus.internal;

import io.agroal.api.AgroalDataSource;
import io.agroal.api.AgroalPoolInterceptor;
import io.reactivelock.quarkus.Locked;
import io.reactivelock.sql.internal.pools.AgroalConnections;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import reactor.util.Loggers;

/**
 * Gives each checkout of a pool a fenced connection. JTA commits below any wrapper of the pool, so that connection takes
 * the place of the driver's inside Agroal, until the checkout ends.
 */
record AgroalFence(Wrapper wrapper) implements AgroalPoolInterceptor, AgroalConnections.Fence {
    /** Wraps the connection of one checkout. */
    interface Wrapper {
        Connection wrap(Connection checkout) throws SQLException;
    }

    static void install(AgroalDataSource pool, Wrapper wrapper) {
        List<AgroalPoolInterceptor> interceptors = new ArrayList<>(interceptorsOf(pool));
        interceptors.add(new AgroalFence(wrapper));
        pool.setPoolInterceptors(interceptors);
    }

    static boolean hasOtherInterceptors(AgroalDataSource pool) {
        return interceptorsOf(pool).stream().anyMatch(interceptor -> !(interceptor instanceof AgroalFence));
    }

    private static List<AgroalPoolInterceptor> interceptorsOf(AgroalDataSource pool) {
        try {
            return pool.getPoolInterceptors();
        } catch (NullPointerException none) { // Agroal 3.0 has no list until it gets an interceptor
            return List.of();
        }
    }

    /** Is last at a checkout and first at a return, so that a lost lease never fails another interceptor's cleanup. */
    @Override
    public int getPriority() {
        return Integer.MAX_VALUE;
    }

    @Override
    public void onConnectionAcquire(Connection handle) {
        try {
            AgroalConnections.replace(handle, wrapper.wrap(Checkout.of(AgroalConnections.original(handle))));
        } catch (ReflectiveOperationException | SQLException e) {
            throw new IllegalStateException("@Locked cannot fence the connections of this version of Agroal", e);
        }
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // a connection from before the installation has not been replaced
    public void onConnectionReturn(Connection handle) {
        try {
            Connection original = AgroalConnections.original(handle);
            Connection fenced = AgroalConnections.replace(handle, original);
            if (fenced != original && (!tryClose(fenced) || original.isClosed())) {
                AgroalConnections.discard(handle);
            }
        } catch (ReflectiveOperationException | SQLException e) {
            throw new IllegalStateException("@Locked cannot fence the connections of this version of Agroal", e);
        }
    }

    /** Agroal skips the return of a connection that it closes because of {@code flush-on-close} or its size. */
    @Override
    public void onConnectionDestroy(Connection handle) {
        onConnectionReturn(handle);
    }

    /** Does not throw, because Agroal would then lose a place in the pool. */
    private static boolean tryClose(Connection fenced) {
        try {
            fenced.close();
            return true;
        } catch (SQLException | RuntimeException e) {
            Loggers.getLogger(Locked.class).warn("Discarding a connection that could not be cleaned up: " + e);
            return false;
        }
    }
}
