package io.reactivelock.spring.example;

import io.reactivelock.spring.LeaderOnly;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;
import reactor.core.publisher.Mono;

/** Continuous work that stays on one instance, and moves to another one when that instance stops. */
@Component
class Shipping {
    private final OrderRepository orders;

    Shipping(OrderRepository orders) {
        this.orders = orders;
    }

    @Scheduled(cron = "${shop.shipping:* * * * * *}")
    @LeaderOnly("shipping")
    public Mono<Long> ship() {
        return orders.shipAll();
    }
}
