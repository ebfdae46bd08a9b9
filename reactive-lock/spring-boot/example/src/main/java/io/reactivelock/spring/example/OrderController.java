package io.reactivelock.spring.example;

import io.reactivelock.spring.Locked;
import java.util.UUID;
import org.springframework.http.ResponseEntity;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import reactor.core.publisher.Mono;

/** Each order has a lock name of its own, so its fence is of no use afterwards and the daily cleanup deletes it. */
@RestController
class OrderController {
    private final OrderRepository orders;

    OrderController(OrderRepository orders) {
        this.orders = orders;
    }

    /** Places an order once, however many instances receive the request at the same time. */
    @PutMapping("/orders/{reference}")
    @Locked("order:#{#reference}")
    @Transactional
    public Mono<Order> place(@PathVariable UUID reference, @RequestParam String sku) {
        return orders.findByReference(reference).switchIfEmpty(orders.save(new Order(null, reference, sku, false)));
    }

    @GetMapping("/orders/{reference}")
    public Mono<ResponseEntity<Order>> find(@PathVariable UUID reference) {
        return orders.findByReference(reference).singleOptional().map(ResponseEntity::of);
    }
}
