package io.reactivelock.spring.internal.databases;

import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.mysql.MySqlFencingGuard;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.spring.internal.StartupException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;

/**
 * Creates R2DBC guards for the application's database. MySQL and MariaDB need {@code fencing-guard-mysql} on the class
 * path.
 */
public record Guards(ConnectionFactory pool, @Nullable ClassLoader loader) {
    public static final String MYSQL_GUARD = "io.reactivelock.fencing.mysql.MySqlFencingGuard";

    public Guards {
        pool = LibraryConnectionFactories.forGuard(pool);
    }

    /** Returns the reason if no guard for this database is on the class path. */
    public Optional<StartupException> whyUnavailable() {
        String database = pool.getMetadata().getName();
        if (SqlDatabase.MYSQL.isBehind(pool)) {
            return ClassUtils.isPresent(MYSQL_GUARD, loader)
                    ? Optional.empty()
                    : Optional.of(StartupException.noMySqlGuard(database));
        }
        return SqlDatabase.POSTGRESQL.isBehind(pool)
                ? Optional.empty()
                : Optional.of(StartupException.otherDatabaseForGuard(database));
    }

    /** Creates a guard on the pool. Call it only if one is available. */
    public R2dbcFencingGuard create(FencingGuardOptions options) {
        return SqlDatabase.MYSQL.isBehind(pool) ? MySql.create(pool, options) : R2dbcFencingGuard.create(pool, options);
    }

    /** Isolates the optional dependency on the MySQL guard. */
    private static final class MySql {
        static R2dbcFencingGuard create(ConnectionFactory pool, FencingGuardOptions options) {
            return MySqlFencingGuard.create(pool, options);
        }
    }
}
