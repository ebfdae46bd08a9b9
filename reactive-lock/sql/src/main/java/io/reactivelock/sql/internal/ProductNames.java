package io.reactivelock.sql.internal;

import java.util.Locale;

/**
 * Recognises a database by the product name in JDBC or R2DBC metadata, so that the guard can choose its dialect. This
 * class is separate from the driver classes so that it loads without either API.
 */
public final class ProductNames {
    private ProductNames() {}

    /** Returns whether the name stands for MySQL or MariaDB. */
    public static boolean isMySql(String product) {
        String name = product.toLowerCase(Locale.ROOT);
        return name.contains("mysql") || name.contains("mariadb");
    }
}
