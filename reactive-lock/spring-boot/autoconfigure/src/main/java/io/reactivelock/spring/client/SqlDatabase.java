package io.reactivelock.spring.client;

import io.r2dbc.spi.ConnectionFactory;

/** The databases that can hold the locks and the guard. */
enum SqlDatabase {
    POSTGRESQL("PostgreSQL", "postgresql"),
    MYSQL("MySQL or MariaDB", "mysql");

    private final String title;
    private final String id;

    SqlDatabase(String title, String id) {
        this.title = title;
        this.id = id;
    }

    String title() {
        return title;
    }

    /** Returns the name of the database in artifacts, packages and properties. */
    String id() {
        return id;
    }

    /** The drivers for MySQL and MariaDB each report their own name, whichever server they connect to. */
    boolean isBehind(ConnectionFactory pool) {
        String driver = pool.getMetadata().getName();
        return this == MYSQL ? driver.equals("MySQL") || driver.equals("MariaDB") : driver.equals("PostgreSQL");
    }

    /** Returns the factory for the locks if the pool connects to this database, and throws otherwise. */
    ConnectionFactory requireForLocks(ConnectionFactory pool) {
        if (!isBehind(pool)) {
            throw StartupException.otherDatabaseForLocks(
                    this, pool.getMetadata().getName());
        }
        return OwnFactories.forLocks(pool);
    }
}
