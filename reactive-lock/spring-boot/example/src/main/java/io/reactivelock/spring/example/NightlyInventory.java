package io.reactivelock.spring.example;

import io.reactivelock.spring.Locked;
import java.time.Instant;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;
import reactor.core.publisher.Mono;

/** A job that every instance triggers at 03:00 UTC, and only one instance runs. */
@Component
class NightlyInventory {
    private final DatabaseClient database;

    NightlyInventory(DatabaseClient database) {
        this.database = database;
    }

    /** Records the units in stock. */
    @Scheduled(cron = "${shop.inventory:0 0 3 * * *}", zone = "UTC")
    @Locked(name = "nightly-inventory", oncePerPeriod = true)
    public Mono<Void> count() {
        return database.sql("INSERT INTO inventory VALUES (:now, (SELECT coalesce(sum(units), 0) FROM product))")
                .bind("now", Instant.now())
                .then();
    }
}
