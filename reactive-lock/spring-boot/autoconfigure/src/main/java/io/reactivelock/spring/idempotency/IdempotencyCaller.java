package io.reactivelock.spring.idempotency;

import org.springframework.web.server.ServerWebExchange;
import reactor.core.publisher.Mono;

/**
 * Bean that names the owner of a request's {@code Idempotency-Key}. Without this bean, the owner is the name of the
 * principal. Callers with the same name can read each other's stored responses, so use only authenticated data.
 * Implementations must be thread-safe and must not block.
 */
@FunctionalInterface
public interface IdempotencyCaller {
    /**
     * Names the caller, before the transaction begins. An error fails the request, and the handler does not run.
     *
     * @param exchange the request; its body must stay unread
     * @return the name, which must not be blank, or empty for the one scope that all anonymous callers share
     */
    Mono<String> of(ServerWebExchange exchange);
}
