package io.reactivelock.spring.idempotency;

import static io.reactivelock.spring.idempotency.IdempotencyTest.multipart;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.spring.idempotency.RunningTill.Order;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.blockhound.BlockHound;
import reactor.core.publisher.Mono;

@Tag("blocking-calls")
@Tag("nightly")
class IdempotencyBlockingTest {
    @Test
    @DisplayName("G1: a first request, a rejection and a replay block no event loop")
    void blocksNoEventLoop() {
        List<Throwable> calls = new CopyOnWriteArrayList<>();
        BlockHound.builder()
                .loadIntegrations()
                .blockingMethodCallback(method -> calls.add(new Throwable(method.toString())))
                .install();
        try (RunningTill till = new RunningTill(Till.class, RunningTill.newSchema())) {
            Order control = till.order();
            control.handle(exchange -> Mono.fromRunnable(() -> LockSupport.parkNanos(1)));
            control.send(control.withoutKey(control.path)); // without a key, so the filter's code is still cold
            assertThat(calls)
                    .as("the control")
                    .anyMatch(call -> call.getMessage().contains("park"));
            calls.clear();

            Order paid = till.order();
            paid.handle(exchange -> exchange.getMultipartData()
                    .then(till.books.joining(paid.write("row")))
                    .then(TransactionContract.watch(new CopyOnWriteArrayList<>(), Mono.empty()))
                    .thenReturn("paid"));
            Order declined = till.order();
            declined.handle(exchange -> till.books.joining(Mono.error(new Till.Declined())));
            for (int i = 0; i < 2; i++) {
                assertThat(paid.send(multipart(paid, "one", "5")).body()).isEqualTo("paid");
                assertThat(declined.send().body()).isEqualTo("declined");
            }

            assertThat(calls).isEmpty();
        }
    }
}
