package io.reactivelock.fencing.jdbc;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.sql.internal.ProductNames;
import io.reactivelock.sql.internal.drivers.JdbcDrivers;
import io.reactivelock.sql.internal.pools.JdbcConnections;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The database and the driver behind a connection. */
enum Product {
    POSTGRESQL,
    MYSQL;

    /** Returns null for a database that the guard does not know. */
    static @Nullable Product find(Connection connection) throws SQLException {
        DatabaseMetaData about = connection.getMetaData();
        String name = about.getDatabaseProductName().toLowerCase(Locale.ROOT);
        if (ProductNames.isMySql(name)) {
            return MYSQL;
        }
        return name.contains("postgresql") ? POSTGRESQL : null;
    }

    static Product of(Connection connection) throws SQLException {
        Product product = find(connection);
        DatabaseMetaData about = connection.getMetaData();
        if (product == null) {
            throw unfit("the database must be PostgreSQL, MySQL or MariaDB, but was " + about.getDatabaseProductName());
        }
        if (product.isMySql() && JdbcDrivers.replaysTransactions(JdbcConnections.unwrapPhysical(connection))) {
            throw unfit("transactionReplay must be false: the driver would repeat a transaction that has committed, or"
                    + " whose reads are outdated");
        }
        return product;
    }

    private static FencingGuardException unfit(String rule) {
        return new FencingGuardException(Kind.PERMANENT, rule, null);
    }

    boolean isMySql() {
        return this != POSTGRESQL;
    }
}
