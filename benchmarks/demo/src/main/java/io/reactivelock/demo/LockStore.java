package io.reactivelock.demo;

import java.util.Locale;

/** The stores that can hold the demo's locks. */
enum LockStore {
    REDIS,
    /** The database that also holds the stock. */
    POSTGRES,
    /** A MySQL server, which also holds the stock. */
    MYSQL,
    /** A MariaDB server, which also holds the stock. */
    MARIADB;

    /** Returns the name used on the command line. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
