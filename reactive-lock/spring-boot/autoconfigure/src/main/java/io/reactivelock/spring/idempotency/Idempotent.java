package io.reactivelock.spring.idempotency;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a WebFlux handler method, or all handler methods of a controller, to run once for each {@code Idempotency-Key}.
 * It applies to the HTTP methods of {@code reactive-lock.idempotency.methods}: POST and PATCH by default.
 *
 * <pre>{@code
 * @Idempotent
 * @PostMapping("/payments")
 * Mono<Payment> pay(@RequestBody Payment payment) {
 *     return payments.save(payment);
 * }
 * }</pre>
 *
 * <p>The handler runs in one transaction, which repositories, {@code DatabaseClient} and {@code @Transactional} methods
 * join. The transaction has the isolation level of the first such method, or else the database's default. The response
 * is sent after the commit. An exception rolls the transaction back. A client that disconnects does not cancel the
 * handler.
 *
 * <p>A lock that the handler takes, as with {@code @Locked}, lasts until the commit, unless the method suspends the
 * transaction. Startup fails if the annotation would have no effect, or if a busy lock would skip the handler.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.METHOD, ElementType.TYPE})
public @interface Idempotent {}
