package shop;

import org.springframework.boot.ApplicationArguments;
import org.springframework.boot.ApplicationRunner;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.stereotype.Component;

/** Sells one item as the application starts. */
@Component
class Trial implements ApplicationRunner {
    private final Checkout checkout;
    private final DatabaseClient database;

    Trial(Checkout checkout, DatabaseClient database) {
        this.checkout = checkout;
        this.database = database;
    }

    @Override
    public void run(ApplicationArguments arguments) {
        System.out.println("Left: " + checkout.sell("apple").block().units());
        // the programs of other pages have a table of this name
        database.sql("DROP TABLE item CASCADE").then().block();
    }
}
