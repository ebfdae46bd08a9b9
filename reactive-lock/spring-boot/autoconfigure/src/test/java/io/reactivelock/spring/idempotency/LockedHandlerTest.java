package io.reactivelock.spring.idempotency;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.spring.Locked;
import io.reactivelock.spring.idempotency.RunningTill.Order;
import java.net.http.HttpRequest;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.transaction.reactive.TransactionSynchronization;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ServerWebExchange;
import reactor.core.publisher.Mono;

@DisplayName("An idempotent handler with @Locked")
@Tag("full")
class LockedHandlerTest {
    @Configuration(proxyBeanMethods = false)
    @Import({Till.class, LockedCounter.class})
    static class LockedTill {}

    @RestController
    static class LockedCounter {
        @Idempotent
        @Locked("#{#id}")
        @PostMapping("/locked/{id}")
        Mono<String> pay(@PathVariable String id, ServerWebExchange exchange) {
            return Till.HANDLERS.get(id).apply(exchange).thenReturn("paid");
        }
    }

    @Test
    @DisplayName("A23: keeps its lock until the request commits")
    void keepsItsLockUntilTheCommit() {
        try (RunningTill till = new RunningTill(LockedTill.class, RunningTill.newSchema())) {
            Order order = till.order();
            LockClient locks = till.context.getBean(LockClient.class);
            LockRequest lock = LockRequest.of(order.id);
            CompletableFuture<Boolean> isFreeBeforeCommit = new CompletableFuture<>();
            TransactionSynchronization probe = new TransactionSynchronization() {
                @Override
                public Mono<Void> beforeCommit(boolean isReadOnly) {
                    return locks.tryAcquire(lock)
                            .hasElement()
                            .doOnNext(isFreeBeforeCommit::complete)
                            .then();
                }
            };
            order.handle(exchange -> TransactionSynchronizationManager.forCurrentTransaction()
                    .doOnNext(transaction -> transaction.registerSynchronization(probe))
                    .then(order.write("row")));
            HttpRequest.Builder request =
                    order.withoutKey("/locked/" + order.id).header("Idempotency-Key", order.id);

            assertThat(order.send(request).body()).isEqualTo("paid");

            assertThat(isFreeBeforeCommit).isCompletedWithValue(false);
            assertThat(RunningTill.isReplay(order.send(request))).isTrue();
            assertThat(order.rows()).containsExactly("row");
            assertThat(locks.withLock(lock, lease -> Mono.just("free")).block(PATIENCE))
                    .isEqualTo("free");
        }
    }
}
