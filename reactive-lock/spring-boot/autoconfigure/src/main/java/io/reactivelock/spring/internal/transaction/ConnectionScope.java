package io.reactivelock.spring.internal.transaction;

import io.reactivelock.shared.internal.framework.TransactionWaiters;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.springframework.transaction.reactive.TransactionContext;
import org.springframework.transaction.reactive.TransactionContextManager;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * Spring's scope without a transaction, as with {@code SUPPORTS} or {@code NOT_SUPPORTED}. All its statements share one
 * connection, which checks only the leases of its checkout, so locked work must use connections of its own.
 */
record ConnectionScope(TransactionContext state) {
    /** The key under which Spring finds the scope again. Its class is not public. */
    private static final Object HOLDER =
            TransactionContextManager.getOrCreateContextHolder().apply(Context.empty()).stream()
                    .toList()
                    .getFirst()
                    .getKey();

    /** Returns null if the subscriber is in a transaction, or in no scope. */
    static @Nullable ConnectionScope of(ContextView context) {
        TransactionContext state = ReactiveTransactionPolicy.current(context);
        return state == null || state.isActualTransactionActive() ? null : new ConnectionScope(state);
    }

    boolean hasConnection() {
        return ReactiveTransactionPolicy.countConnections(state) > 0;
    }

    /** Runs a call outside this scope. Such scopes can have the whole pool, like transactions that wait for a lock. */
    <T> Flux<T> outside(Publisher<T> call) {
        Flux<T> own = Flux.from(call)
                .contextWrite(
                        context -> context.delete(TransactionContext.class).delete(HOLDER));
        return hasConnection() ? Flux.using(TransactionWaiters::begin, _ -> own, Disposable::dispose) : own;
    }
}
