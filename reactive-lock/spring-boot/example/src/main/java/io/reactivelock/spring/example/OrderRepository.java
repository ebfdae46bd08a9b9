package io.reactivelock.spring.example;

import java.util.UUID;
import org.springframework.data.r2dbc.repository.Modifying;
import org.springframework.data.r2dbc.repository.Query;
import org.springframework.data.r2dbc.repository.R2dbcRepository;
import reactor.core.publisher.Mono;

interface OrderRepository extends R2dbcRepository<Order, Long> {
    Mono<Order> findByReference(UUID reference);

    @Modifying
    @Query("UPDATE orders SET shipped = true WHERE NOT shipped")
    Mono<Long> shipAll();
}
