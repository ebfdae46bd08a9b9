package io.reactivelock.spring.idempotency;

import io.reactivelock.spring.idempotency.RequestTransaction.Joins;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.ReactiveTransaction;
import org.springframework.transaction.ReactiveTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * Transaction manager decorator that passes each transaction definition to the current idempotent request. Spring
 * ignores the definition of a participating transaction, and has no hook to read it. Outside an idempotent request,
 * this manager only delegates.
 */
final class JoiningManager implements ReactiveTransactionManager {
    private static final Object DEPTH = new Object();

    private final ReactiveTransactionManager manager;
    private final int ownDepth;

    /** @param ownDepth 1 if the caller counts its own transaction with {@link #incrementDepth}, otherwise 0 */
    JoiningManager(ReactiveTransactionManager manager, int ownDepth) {
        this.ownDepth = ownDepth;
        this.manager = manager instanceof JoiningManager same ? same.manager : manager;
    }

    @Override
    public Mono<ReactiveTransaction> getReactiveTransaction(@Nullable TransactionDefinition definition) {
        TransactionDefinition known = definition == null ? TransactionDefinition.withDefaults() : definition;
        return either(
                request -> Mono.deferContextual(context -> request.begin(manager, known, depth(context) > ownDepth)),
                () -> manager.getReactiveTransaction(definition));
    }

    static Context incrementDepth(Context context) {
        return context.hasKey(Joins.class) ? context.put(DEPTH, depth(context) + 1) : context;
    }

    private static int depth(ContextView context) {
        return context.<Integer>getOrEmpty(DEPTH).orElse(0);
    }

    @Override
    public Mono<Void> commit(ReactiveTransaction transaction) {
        return either(request -> request.commit(manager, transaction), () -> manager.commit(transaction));
    }

    @Override
    public Mono<Void> rollback(ReactiveTransaction transaction) {
        return either(request -> request.rollBack(manager, transaction), () -> manager.rollback(transaction));
    }

    private static <T> Mono<T> either(Function<Joins, Mono<T>> inRequest, Supplier<Mono<T>> outside) {
        return Mono.deferContextual(
                context -> context.hasKey(Joins.class) ? inRequest.apply(context.get(Joins.class)) : outside.get());
    }
}
