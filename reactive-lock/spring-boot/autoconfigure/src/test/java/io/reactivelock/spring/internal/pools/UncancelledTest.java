package io.reactivelock.spring.internal.pools;

import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.spi.Connection;
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.reactivestreams.Subscription;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Operators;
import reactor.core.publisher.Sinks;
import reactor.util.context.Context;

class UncancelledTest {
    private final AtomicInteger closes = new AtomicInteger();

    private final Connection connection = (Connection) Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {Connection.class},
            (proxy, method, arguments) -> Mono.fromRunnable(closes::incrementAndGet));

    @Test
    @DisplayName("closes a connection that arrives during the cancellation, and signals nothing")
    void doesNotCompleteEmptyWhenCancellationWinsTheRace() {
        Sinks.One<Connection> steps = Sinks.one();
        Borrower borrower = new Borrower();
        Uncancelled.orUndo(steps.asMono(), Connection::close).subscribe(borrower);

        borrower.duringCancel = () -> steps.tryEmitValue(connection);
        borrower.subscription.cancel();

        assertThat(closes).hasValue(1);
        assertThat(borrower.signals).hasValue(0);
    }

    /** Counts signals even after its cancellation. The fence reads its Context in the middle of that cancellation. */
    private static final class Borrower implements CoreSubscriber<Connection>, Context {
        private final AtomicInteger signals = new AtomicInteger();
        private Subscription subscription = Operators.emptySubscription();
        private Runnable duringCancel = () -> {};

        @Override
        public Context currentContext() {
            return this;
        }

        @Override
        public void onSubscribe(Subscription own) {
            subscription = own;
            own.request(1);
        }

        @Override
        public void onNext(Connection lent) {
            signals.incrementAndGet();
        }

        @Override
        public void onError(Throwable error) {
            signals.incrementAndGet();
        }

        @Override
        public void onComplete() {
            signals.incrementAndGet();
        }

        @Override
        public int size() {
            duringCancel.run();
            return 0;
        }

        @Override
        public Stream<Map.Entry<Object, Object>> stream() {
            return Stream.empty();
        }

        @Override
        @SuppressWarnings("TypeParameterUnusedInFormals") // Reactor's signature
        public <T> T get(Object key) {
            return Context.empty().get(key);
        }

        @Override
        public boolean hasKey(Object key) {
            return false;
        }

        @Override
        public Context put(Object key, Object value) {
            return Context.of(key, value);
        }

        @Override
        public Context delete(Object key) {
            return this;
        }
    }
}
