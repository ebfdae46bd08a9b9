package io.reactivelock.spring.example;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.spring.test.AutoConfigureReactiveLock;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.web.server.ResponseStatusException;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Tests the beans without a server. Shipping has no schedule here, so that a test decides when it runs. */
@SpringBootTest(
        properties = {
            "spring.r2dbc.url=r2dbc:h2:mem:///test?options=DB_CLOSE_DELAY=-1;CASE_INSENSITIVE_IDENTIFIERS=TRUE",
            "reactive-lock.defaults.wait-time=2m",
            "shop.shipping=-",
            "shop.inventory=0 0 0 1 1 *"
        })
@AutoConfigureReactiveLock
class ShopTest {
    @Autowired
    private DatabaseClient database;

    @Test
    void concurrentBuyersBuyExactlyTheStock(@Autowired Sales sales) {
        database.sql("INSERT INTO product VALUES ('apple', 3)").then().block();

        Flux<Integer> unitsLeft = Flux.range(0, 10)
                .flatMap(buyer -> sales.sell("apple")
                        .subscribeOn(Schedulers.boundedElastic())
                        .onErrorComplete(ResponseStatusException.class))
                .map(Product::units);

        assertThat(unitsLeft.collectList().block()).containsExactlyInAnyOrder(2, 1, 0);
    }

    @Test
    void aRepeatedOrderIsShippedOnce(@Autowired OrderController orders, @Autowired Shipping shipping) {
        UUID reference = UUID.randomUUID();

        Mono.when(orders.place(reference, "4711"), orders.place(reference, "4711"))
                .block();

        assertThat(shipping.ship().block()).isOne();
    }

    @Test
    void theInventoryRunsOncePerPeriod(@Autowired NightlyInventory inventory) {
        inventory.count().block();
        inventory.count().block();

        assertThat(database.sql("SELECT * FROM inventory").fetch().all().count().block())
                .isOne();
    }
}
