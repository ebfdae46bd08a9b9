package io.reactivelock.spring.example;

import org.springframework.data.r2dbc.repository.R2dbcRepository;

/**
 * A plain repository, whose writes are fenced because they run under a lock. Spring Data Redis is also on the class
 * path, so a repository must extend {@code R2dbcRepository} or have an entity with {@code @Table}.
 */
interface ProductRepository extends R2dbcRepository<Product, String> {}
