package io.reactivelock.sql.internal;

import java.util.Locale;

/** Recognises a database by the name in the metadata of JDBC or R2DBC. Needs neither on the class path. */
public final class ProductNames {
    private ProductNames() {}

    /** Tells whether the name stands for MySQL or MariaDB. */
    public static boolean isMySql(String product) {
        String name = product.toLowerCase(Locale.ROOT);
        return name.contains("mysql") || name.contains("mariadb");
    }
}
