package io.reactivelock.spring.idempotency;

import io.reactivelock.spring.Fenced;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.security.Principal;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.dao.DataIntegrityViolationException;
import org.springframework.data.annotation.Id;
import org.springframework.data.r2dbc.repository.Modifying;
import org.springframework.data.r2dbc.repository.Query;
import org.springframework.data.r2dbc.repository.R2dbcRepository;
import org.springframework.data.r2dbc.repository.config.EnableR2dbcRepositories;
import org.springframework.data.relational.core.mapping.Table;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.http.client.ReactorResourceFactory;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.web.bind.annotation.CrossOrigin;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebFilter;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.netty.http.HttpResources;

/** An application that runs the handlers that each test supplies. */
@Configuration(proxyBeanMethods = false)
@EnableAutoConfiguration
@EnableR2dbcRepositories(considerNestedRepositories = true)
@Import({Till.Counter.class, Till.Books.class})
class Till {
    /** The handlers, by the last segment of the path. */
    static final Map<String, Function<ServerWebExchange, Mono<?>>> HANDLERS = new ConcurrentHashMap<>();

    /** The work of an earlier filter around the rest of the chain, by path. */
    static final Map<String, UnaryOperator<Mono<Void>>> AROUND = new ConcurrentHashMap<>();

    /** The principals that an earlier filter sets, by path. */
    static final Map<String, Principal> PRINCIPALS = new ConcurrentHashMap<>();

    static final List<String> ANNOUNCED = new CopyOnWriteArrayList<>();

    @Bean
    InMemoryLockBackend lockBackend() {
        return InMemoryLockBackend.create();
    }

    /** Boot's own factory would stop the event loops of all applications in this JVM when one closes. */
    @Bean
    ReactorResourceFactory sharedEventLoops() {
        ReactorResourceFactory resources = new ReactorResourceFactory();
        resources.setUseGlobalResources(false);
        resources.setLoopResources(HttpResources.get());
        resources.setConnectionProvider(HttpResources.get());
        return resources;
    }

    @Bean
    WebFilter earlierFilter() {
        return (exchange, chain) -> {
            String id = exchange.getRequest().getId();
            exchange.getResponse().getHeaders().set("Early", id);
            exchange.getResponse()
                    .beforeCommit(() -> Mono.fromRunnable(
                            () -> exchange.getResponse().getHeaders().add("Late", id)));
            String path = exchange.getRequest().getPath().value();
            Mono<Principal> principal = Mono.justOrEmpty(PRINCIPALS.get(path)).switchIfEmpty(exchange.getPrincipal());
            return AROUND.getOrDefault(path, UnaryOperator.identity())
                    .apply(chain.filter(exchange.mutate().principal(principal).build()));
        };
    }

    @Table("sale")
    record Sale(@Id String id) {}

    record Sold(String id) {}

    interface Sales extends R2dbcRepository<Sale, String> {
        @Modifying
        @Query("INSERT INTO sale VALUES (:id)")
        Mono<Void> add(String id);

        @Fenced
        @Modifying
        @Query("INSERT INTO sale VALUES (:id)")
        Mono<Void> addFenced(String id);
    }

    static final class Declined extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }

    static class Books {
        @Transactional
        public Mono<Void> joining(Mono<?> work) {
            return work.then();
        }

        @Transactional(propagation = Propagation.NESTED)
        public Mono<Void> nested(Mono<?> work) {
            return work.then();
        }

        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public Mono<Void> apart(Mono<?> work) {
            return work.then();
        }

        @Transactional(isolation = Isolation.SERIALIZABLE)
        public <T> Mono<T> serializable(Mono<T> work) {
            return work;
        }

        @Transactional(isolation = Isolation.READ_COMMITTED)
        public <T> Mono<T> readCommitted(Mono<T> work) {
            return work;
        }

        @Transactional
        public <T> Mono<T> plain(Mono<T> work) {
            return work;
        }

        @Transactional(readOnly = true)
        public <T> Flux<T> reading(Flux<T> work) {
            return work;
        }

        @TransactionalEventListener
        public void announce(Sold sold) {
            ANNOUNCED.add(sold.id());
        }
    }

    @RestController
    @CrossOrigin({"https://a.example", "https://b.example"})
    static class Counter {
        @Idempotent
        @RequestMapping("/annotated/{id}")
        Mono<ResponseEntity<?>> annotated(@PathVariable String id, ServerWebExchange exchange) {
            return HANDLERS.get(id)
                    .apply(exchange)
                    .map(value -> value instanceof ResponseEntity<?> entity ? entity : ResponseEntity.ok(value));
        }

        @PostMapping({"/listed/{id}", "/annotated/plain-{id}"})
        Mono<ResponseEntity<?>> plain(@PathVariable String id, ServerWebExchange exchange) {
            return annotated(id, exchange);
        }

        @ExceptionHandler
        Mono<Void> taken(DataIntegrityViolationException taken, ServerWebExchange exchange) {
            exchange.getResponse().setStatusCode(HttpStatus.CONFLICT);
            return Mono.empty();
        }

        @ExceptionHandler
        ResponseEntity<String> declined(Declined declined) {
            return ResponseEntity.status(HttpStatus.PAYMENT_REQUIRED).body("declined");
        }
    }
}
