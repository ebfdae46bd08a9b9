package io.reactivelock.fencing.mysql;

import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.fencing.r2dbc.internal.R2dbcPool;
import java.util.Objects;

/**
 * A factory of fencing guards for MySQL 8.0 and MariaDB 10.11 and newer. Add r2dbc-mariadb or r2dbc-mysql yourself.
 *
 * <p>The guard follows {@link R2dbcFencingGuard}, with these differences. {@code docs/fencing-mysql.md} explains them.
 *
 * <ul>
 *   <li>Parameters are {@code ?}. {@code update} takes one round trip for an UPDATE or DELETE of one table. Other
 *       statements run in a guarded transaction, as do all statements on a cluster or an enforced table.
 *   <li>Timeouts are rounded up to whole seconds.
 *   <li>{@code check} changes no setting of the session, and cannot see whether it is inside a savepoint. Enforced
 *       tables accept the caller's transaction only while that caller has set {@code @fencing_guard_check}.
 *   <li>An {@code advance} terminates an earlier holder's session if it is still idle in its transaction after its
 *       lease has ended.
 *   <li>Guarded tables must use InnoDB. An enforced table does not reject TRUNCATE or the cascade of a foreign key.
 * </ul>
 *
 * <p>The guards are thread-safe, and need no closing.
 */
public final class MySqlFencingGuard {
    private MySqlFencingGuard() {}

    /**
     * Creates a guard with the default options. The first guard of a JVM blocks while it reads its SQL from the class
     * path.
     *
     * @param pool a connection pool or a plain factory, with a default database; the guard never closes it
     * @return the guard
     * @throws IllegalArgumentException if the pool's metadata names neither MySQL nor MariaDB
     */
    public static R2dbcFencingGuard create(ConnectionFactory pool) {
        return create(pool, FencingGuardOptions.defaults());
    }

    /**
     * Creates a guard. The first guard of a JVM blocks while it reads its SQL from the class path.
     *
     * @param pool a connection pool or a plain factory, with a default database; the guard never closes it
     * @param options the timeouts, the number of grants and the observer
     * @return the guard
     * @throws IllegalArgumentException if the pool's metadata names neither MySQL nor MariaDB
     */
    public static R2dbcFencingGuard create(ConnectionFactory pool, FencingGuardOptions options) {
        if (!R2dbcPool.isMySql(Objects.requireNonNull(pool, "pool"))) {
            throw new IllegalArgumentException("the metadata of the pool must name MySQL or MariaDB, but "
                    + pool.getClass().getName() + " does not");
        }
        return R2dbcFencingGuard.create(pool, options);
    }
}
