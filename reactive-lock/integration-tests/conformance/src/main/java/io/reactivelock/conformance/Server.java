package io.reactivelock.conformance;

/** A database product. */
public enum Server {
    POSTGRESQL,
    MARIADB,
    MYSQL
}
