package io.reactivelock.spring.example;

import org.springframework.data.r2dbc.repository.R2dbcRepository;

/** A plain repository, whose writes are fenced because they run under a lock. */
interface ProductRepository extends R2dbcRepository<Product, String> {}
