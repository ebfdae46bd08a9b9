package io.reactivelock.spring.plain;

import org.springframework.data.annotation.Id;
import org.springframework.data.repository.reactive.ReactiveCrudRepository;

/** Neither this repository nor its entity names a store. */
public interface Receipts extends ReactiveCrudRepository<Receipts.Receipt, Long> {
    record Receipt(@Id Long id) {}
}
