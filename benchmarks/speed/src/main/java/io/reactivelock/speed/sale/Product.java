package io.reactivelock.speed.sale;

import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.fencing.mysql.MySqlFencingGuard;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import java.util.List;
import java.util.Locale;

/** The database that holds the stock. */
enum Product {
    POSTGRESQL("PostgreSQL"),
    MYSQL("MySQL"),
    MARIADB("MariaDB");

    private final String title;

    Product(String title) {
        this.title = title;
    }

    String title() {
        return title;
    }

    /** Returns the name of the benchmark with the rates on this database. */
    String benchmark() {
        return this == POSTGRESQL ? "sale" : "sale-" + name().toLowerCase(Locale.ROOT);
    }

    /** Returns the forms that are measured on this database. */
    List<SaleForm> forms() {
        return this == POSTGRESQL
                ? SaleForm.onDrivers()
                : SaleForm.withBaselines(List.of(SaleForm.REACTOR, SaleForm.VERTX, SaleForm.SPRING, SaleForm.JPA));
    }

    /** Returns the marker of a statement's parameter for R2DBC and Vert.x. The first position is 1. */
    String parameter(int position) {
        return this == POSTGRESQL ? "$" + position : "?";
    }

    R2dbcFencingGuard guard(ConnectionFactory pool) {
        return this == POSTGRESQL ? R2dbcFencingGuard.create(pool) : MySqlFencingGuard.create(pool);
    }
}
