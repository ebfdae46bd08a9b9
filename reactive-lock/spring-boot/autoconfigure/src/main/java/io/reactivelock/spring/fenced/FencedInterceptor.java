package io.reactivelock.spring.fenced;

import io.r2dbc.spi.Connection;
import io.reactivelock.FencingToken;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.spring.internal.aop.ReactiveReturnType;
import io.reactivelock.spring.internal.pools.Uncancelled;
import io.reactivelock.sql.internal.Withdrawal;
import java.lang.reflect.Method;
import java.util.Map;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.ReactiveTransaction;
import org.springframework.transaction.ReactiveTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.reactive.TransactionalOperator;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.SignalType;

/**
 * Interceptor that fences the write methods of a repository. It checks the tokens and then writes, in the current
 * Spring transaction or a new one.
 */
final class FencedInterceptor implements MethodInterceptor {
    private final Map<Method, FencedMethod> methods;
    private final DatabaseClient client;
    private final R2dbcFencingGuard guard;
    private final TransactionalOperator transaction;

    FencedInterceptor(
            Map<Method, FencedMethod> methods,
            DatabaseClient client,
            R2dbcFencingGuard guard,
            ReactiveTransactionManager transactions) {
        this.methods = methods;
        this.client = client;
        this.guard = guard;
        this.transaction = TransactionalOperator.create(new UncancelledBegin(transactions));
    }

    @Override
    public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
        FencedMethod method = methods.get(invocation.getMethod());
        if (method == null) {
            return invocation.proceed();
        }
        @Nullable Object[] arguments = invocation.getArguments();
        ReactiveReturnType result = method.result();
        Flux<Object> fenced = method.isStream(arguments)
                ? collected(method, (ProxyMethodInvocation) invocation)
                : fenced(method, arguments, Flux.from(result.toPublisher(invocation.proceed())));
        return result.fromPublisher(result.isMultiValue() ? fenced : fenced.singleOrEmpty());
    }

    /** Collects the entities of a publisher before the write takes a connection. */
    private Flux<Object> collected(FencedMethod method, ProxyMethodInvocation invocation) {
        return method.collect(invocation.getArguments()).flatMapMany(arguments -> {
            var write = (ProxyMethodInvocation) invocation.invocableClone(method.streamed(arguments));
            return fenced(method, arguments, method.result().proceed(write));
        });
    }

    /** A call without tokens has nothing to write, so it needs no transaction. */
    private Flux<Object> fenced(FencedMethod method, @Nullable Object[] arguments, Flux<Object> write) {
        return Flux.deferContextual(context -> {
            Map<String, FencingToken> tokens = method.tokens(context, arguments);
            return tokens.isEmpty()
                    ? write
                    : transaction.transactional(check(tokens).thenMany(write));
        });
    }

    private Mono<Void> check(Map<String, FencingToken> tokens) {
        return client.inConnection(connection -> check(connection, tokens));
    }

    private Mono<Void> check(Connection connection, Map<String, FencingToken> tokens) {
        if (tokens.size() > 1) {
            return guard.check(connection, tokens);
        }
        Map.Entry<String, FencingToken> only = tokens.entrySet().iterator().next();
        return guard.check(connection, only.getKey(), only.getValue());
    }

    /**
     * Transaction manager that never cancels a {@code BEGIN}. If the subscriber cancels, the transaction still begins
     * and is then rolled back. Otherwise the pool would pass the connection to its next user with the transaction open.
     *
     * @param manager the delegate
     */
    record UncancelledBegin(ReactiveTransactionManager manager) implements ReactiveTransactionManager {
        @Override
        public Mono<ReactiveTransaction> getReactiveTransaction(@Nullable TransactionDefinition definition) {
            return Mono.defer(() -> {
                Withdrawal withdrawal = new Withdrawal(); // a call that still waits for its connection leaves the queue
                Mono<ReactiveTransaction> begin = manager.getReactiveTransaction(definition);
                // The withdrawal fails the request, so it must follow the cancellation, or the caller would get that
                // error.
                return Uncancelled.orUndo(begin.contextWrite(withdrawal::putInto), manager::rollback)
                        .doFinally(signal -> {
                            if (signal == SignalType.CANCEL) {
                                withdrawal.send();
                            }
                        });
            });
        }

        @Override
        public Mono<Void> commit(ReactiveTransaction transaction) {
            return manager.commit(transaction);
        }

        @Override
        public Mono<Void> rollback(ReactiveTransaction transaction) {
            return manager.rollback(transaction);
        }
    }
}
