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
    MARIADB,
    ETCD,
    ZOOKEEPER,
    /** The Leases of an API server without nodes. */
    KUBERNETES,
    /** MongoDB, or an emulator if the machine has no MongoDB. */
    MONGODB,
    HAZELCAST,
    /** Three independent Redis servers. */
    QUORUM;

    /** Returns the name used on the command line. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
