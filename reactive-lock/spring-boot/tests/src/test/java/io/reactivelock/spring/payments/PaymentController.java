package io.reactivelock.spring.payments;

import io.reactivelock.spring.idempotency.Idempotent;
import java.net.URI;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;
import reactor.core.publisher.Mono;

/** Controller for charges. The request's key, the charge and the response commit in one transaction. */
@RestController
class PaymentController {
    record Payment(@Nullable String orderId, long cents) {}

    record Charge(long id, String orderId, long cents) {}

    private final DatabaseClient database;

    PaymentController(DatabaseClient database) {
        this.database = database;
    }

    @Idempotent
    @PostMapping("/charges")
    Mono<ResponseEntity<Charge>> charge(@RequestBody Payment payment) {
        if (payment.orderId() == null || payment.cents() < 1) {
            return Mono.error(new ResponseStatusException(
                    HttpStatus.BAD_REQUEST, "a payment needs an orderId and 1 cent or more"));
        }
        return database.sql("INSERT INTO charge (order_id, cents) VALUES (:orderId, :cents) RETURNING *")
                .bindProperties(payment)
                .mapProperties(Charge.class)
                .one()
                .map(charge -> ResponseEntity.created(URI.create("/charges/" + charge.id()))
                        .body(charge));
    }

    @GetMapping("/charges/{id}")
    Mono<Charge> find(@PathVariable long id) {
        return database.sql("SELECT * FROM charge WHERE id = :id")
                .bind("id", id)
                .mapProperties(Charge.class)
                .one()
                .switchIfEmpty(
                        Mono.error(() -> new ResponseStatusException(HttpStatus.NOT_FOUND, "there is no such charge")));
    }
}
