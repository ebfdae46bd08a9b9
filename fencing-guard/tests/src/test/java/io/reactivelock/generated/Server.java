package io.reactivelock.generated;

/** A database product. */
public enum Server {
    POSTGRESQL,
    MARIADB,
    MYSQL
}
