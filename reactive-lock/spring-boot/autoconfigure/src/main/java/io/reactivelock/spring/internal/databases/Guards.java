package io.reactivelock.spring.internal.databases;

import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.mysql.MySqlFencingGuard;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.spring.internal.StartupException;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;

/**
 * Creates R2DBC guards for the application's database. MySQL and MariaDB need {@code fencing-guard-mysql} on the class
 * path. Without it, the starter leaves these databases alone.
 */
public record Guards(ConnectionFactory pool, @Nullable ClassLoader loader) {
    public static final String MYSQL_GUARD = "io.reactivelock.fencing.mysql.MySqlFencingGuard";

    public Guards {
        pool = LibraryConnectionFactories.forGuard(pool);
    }

    /** Returns whether a guard exists for this database, even if it is not on the class path. */
    public boolean supportDatabase() {
        return SqlDatabase.POSTGRESQL.isBehind(pool) || SqlDatabase.MYSQL.isBehind(pool);
    }

    public boolean areAvailable() {
        return SqlDatabase.POSTGRESQL.isBehind(pool)
                || (SqlDatabase.MYSQL.isBehind(pool) && ClassUtils.isPresent(MYSQL_GUARD, loader));
    }

    /**
     * Creates a guard on the pool.
     *
     * @throws StartupException if the database has no guard
     */
    public R2dbcFencingGuard create(FencingGuardOptions options) {
        boolean isMySql = SqlDatabase.MYSQL.isBehind(pool);
        if (!areAvailable()) {
            String database = pool.getMetadata().getName();
            throw isMySql ? StartupException.noMySqlGuard(database) : StartupException.otherDatabaseForGuard(database);
        }
        return isMySql ? MySql.create(pool, options) : R2dbcFencingGuard.create(pool, options);
    }

    /** Isolates the optional dependency on the MySQL guard. */
    private static final class MySql {
        static R2dbcFencingGuard create(ConnectionFactory pool, FencingGuardOptions options) {
            return MySqlFencingGuard.create(pool, options);
        }
    }
}
