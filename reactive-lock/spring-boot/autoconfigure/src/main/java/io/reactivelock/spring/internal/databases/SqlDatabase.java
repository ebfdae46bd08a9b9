package io.reactivelock.spring.internal.databases;

import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.spring.internal.StartupException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;

/** The databases that can hold the locks and the guard. */
public enum SqlDatabase {
    POSTGRESQL("PostgreSQL", "postgresql"),
    MYSQL("MySQL or MariaDB", "mysql");

    /** The class of {@code fencing-guard-mysql}, whose presence turns on the guard for MySQL and MariaDB. */
    public static final String MYSQL_GUARD = "io.reactivelock.fencing.mysql.MySqlFencingGuard";

    private final String title;
    private final String id;

    SqlDatabase(String title, String id) {
        this.title = title;
        this.id = id;
    }

    public String title() {
        return title;
    }

    /** Returns the name of the database in artifacts, packages and properties. */
    String id() {
        return id;
    }

    /**
     * Returns whether the pool uses this database. The MySQL and MariaDB drivers report their own name, whichever of
     * the two servers they connect to.
     */
    public boolean isBehind(ConnectionFactory pool) {
        String driver = pool.getMetadata().getName();
        return this == MYSQL ? driver.equals("MySQL") || driver.equals("MariaDB") : driver.equals("PostgreSQL");
    }

    /** Returns the factory for the locks if the pool connects to this database, and throws otherwise. */
    public ConnectionFactory requireForLocks(ConnectionFactory pool) {
        if (!isBehind(pool)) {
            throw StartupException.otherDatabaseForLocks(
                    title, id, pool.getMetadata().getName());
        }
        return LibraryConnectionFactories.forLocks(pool);
    }

    /** Returns the reason if no guard for the pool's database is on the class path. */
    public static Optional<StartupException> whyNoGuard(ConnectionFactory pool, @Nullable ClassLoader loader) {
        String database = pool.getMetadata().getName();
        if (MYSQL.isBehind(pool)) {
            return ClassUtils.isPresent(MYSQL_GUARD, loader)
                    ? Optional.empty()
                    : Optional.of(StartupException.noMySqlGuard(database));
        }
        return POSTGRESQL.isBehind(pool)
                ? Optional.empty()
                : Optional.of(StartupException.otherDatabaseForGuard(database));
    }
}
