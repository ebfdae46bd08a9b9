package io.reactivelock.spring.locked;

import io.reactivelock.spring.internal.OptionalClasses;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.transaction.ReactiveTransactionManager;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.reactive.TransactionContext;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import reactor.core.publisher.Flux;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * Judges the transaction that a chain has when it subscribes to a reactive locked method. The method may lock inside that
 * transaction if it suspends it, because its own one then ends before the release. Loaded only with spring-tx.
 */
final class ReactiveTransactionPolicy {
    private static final boolean HAS_R2DBC =
            OptionalClasses.has("org.springframework.r2dbc.connection.R2dbcTransactionManager");

    private final BeanFactory beans;
    private final PoolStarvationDiagnostics waiters = new PoolStarvationDiagnostics();

    ReactiveTransactionPolicy(BeanFactory beans) {
        this.beans = beans;
    }

    static @Nullable TransactionContext current(ContextView context) {
        return context.getOrDefault(TransactionContext.class, null);
    }

    /** Tells whether a call may lock inside a transaction. That holds from its start until its method begins. */
    static boolean isAdmitted(ContextView context) {
        return context.hasKey(ReactiveTransactionPolicy.class);
    }

    /** Notes that a call has its locks, and returns the Context of its method, whose locks are judged by themselves. */
    static Context endAdmission(Context context) {
        context.<Runnable>getOrEmpty(ReactiveTransactionPolicy.class).ifPresent(Runnable::run);
        return context.delete(ReactiveTransactionPolicy.class);
    }

    /** Runs a call that is admitted. */
    Flux<Object> around(Publisher<Object> locked) {
        Runnable leave = waiters.enter();
        return Flux.from(locked)
                .onErrorMap(waiters::explain)
                .doFinally(end -> leave.run())
                .contextWrite(context -> context.put(ReactiveTransactionPolicy.class, leave));
    }

    boolean admits(ContextView context, ProxyMethodInvocation call) {
        TransactionContext outer = current(context);
        return outer != null
                && outer.isActualTransactionActive()
                && OwnTransaction.of(call)
                        .filter(own -> own.suspends() && suspendsAll(own, outer))
                        .isPresent();
    }

    /** The connection of another manager's transaction would stay bound, and no fence would check its writes. */
    private boolean suspendsAll(OwnTransaction own, TransactionContext outer) {
        if (beans.getBeanProvider(ReactiveTransactionManager.class).stream().count() == 1) {
            return true;
        }
        long connections = outer.getResources().keySet().stream()
                .filter(key -> !(key instanceof TransactionBoundLease.Key))
                .count();
        return HAS_R2DBC && connections == 1 && R2dbc.owns(own.manager(beans), outer);
    }

    /** A class of its own, so that the JVM loads it only with spring-r2dbc. */
    private static final class R2dbc {
        static boolean owns(@Nullable TransactionManager manager, TransactionContext transaction) {
            return manager instanceof R2dbcTransactionManager own
                    && new TransactionSynchronizationManager(transaction)
                            .hasResource(Objects.requireNonNull(own.getConnectionFactory()));
        }
    }
}
