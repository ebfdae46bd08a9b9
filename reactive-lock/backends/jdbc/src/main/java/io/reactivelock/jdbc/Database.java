package io.reactivelock.jdbc;

import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The databases that can hold the locks. */
enum Database {
    POSTGRESQL,
    MYSQL;

    /** Allows the prefixes of wrapping drivers, as in {@code jdbc:aws-wrapper:postgresql:}. */
    private static final Pattern URL = Pattern.compile("jdbc:(?:[\\w-]+:)?(postgresql|mysql|mariadb):");

    static Optional<Database> ofUrl(String url) {
        Matcher matcher = URL.matcher(url);
        return matcher.lookingAt() ? Optional.of(ofProduct(matcher.group(1))) : Optional.empty();
    }

    static Database ofProduct(String name) {
        return switch (name.toLowerCase(Locale.ROOT)) {
            case "postgresql" -> POSTGRESQL;
            case "mysql", "mariadb" -> MYSQL;
            default ->
                throw new IllegalArgumentException(
                        "the DataSource must be for PostgreSQL, MySQL or MariaDB, but is for " + name);
        };
    }
}
