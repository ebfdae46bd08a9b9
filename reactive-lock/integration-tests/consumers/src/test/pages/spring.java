package shop;

import org.springframework.boot.ApplicationArguments;
import org.springframework.boot.ApplicationRunner;
import org.springframework.core.io.ClassPathResource;
import org.springframework.r2dbc.connection.init.ResourceDatabasePopulator;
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
        database.sql("DROP TABLE IF EXISTS item").then().block();
        new ResourceDatabasePopulator(new ClassPathResource("item.sql"))
                .populate(database.getConnectionFactory())
                .block();
        System.out.println("Left: " + checkout.sell("apple").block().units());
    }
}
