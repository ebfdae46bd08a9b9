package io.reactivelock.spring.example;

import java.util.List;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import reactor.core.publisher.Mono;

/** Ordinary endpoints, which take no lock and share the connection pool with those that do. */
@RestController
class ReviewController {
    private final DatabaseClient database;

    ReviewController(DatabaseClient database) {
        this.database = database;
    }

    @PostMapping("/items/{sku}/reviews")
    public Mono<Void> add(@PathVariable String sku, @RequestParam String comment) {
        return database.sql("INSERT INTO review (sku, comment) VALUES (:sku, :comment)")
                .bind("sku", sku)
                .bind("comment", comment)
                .then();
    }

    @GetMapping("/items/{sku}/reviews")
    @Transactional
    public Mono<List<String>> latest(@PathVariable String sku) {
        return database.sql("SELECT comment FROM review WHERE sku = :sku ORDER BY id DESC LIMIT 20")
                .bind("sku", sku)
                .mapValue(String.class)
                .all()
                .collectList();
    }
}
