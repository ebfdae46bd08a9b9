package io.reactivelock.spring.locked;

import io.reactivelock.spring.locked.CallLocks.MethodLock;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.expression.BeanResolver;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.ContextView;

/**
 * A method whose result acquires the locks on each subscription, and calls the method inside the innermost one.
 *
 * @param job null unless the method runs once per period
 * @param transactions null if the application has no spring-tx
 */
record ReactiveMethod(
        ResultType result,
        List<MethodLock<LockScope>> locks,
        BeanResolver beans,
        FenceUsageTracker fence,
        @Nullable PeriodicJob job,
        @Nullable ReactiveTransactionPolicy transactions)
        implements LockedMethod {
    @Override
    public Object invoke(ProxyMethodInvocation call) {
        Publisher<Object> locked = result.isMany()
                ? Flux.deferContextual(context -> many(context, call))
                : Mono.deferContextual(context -> one(context, call));
        return result.fromPublisher(locked);
    }

    private Mono<Object> one(ContextView context, ProxyMethodInvocation call) {
        CallLocks<LockScope> wanted = new CallLocks<>(locks, call, beans);
        return transactions != null && transactions.admits(context, call)
                ? transactions
                        .around(Mono.defer(() -> one(
                                wanted,
                                0,
                                () -> proceedOne(call).contextWrite(ReactiveTransactionPolicy::endAdmission))))
                        .singleOrEmpty()
                : one(wanted, 0, () -> proceedOne(call));
    }

    private Flux<Object> many(ContextView context, ProxyMethodInvocation call) {
        CallLocks<LockScope> wanted = new CallLocks<>(locks, call, beans);
        return transactions != null && transactions.admits(context, call)
                ? transactions.around(Flux.defer(() ->
                        many(wanted, 0, () -> proceedMany(call).contextWrite(ReactiveTransactionPolicy::endAdmission))))
                : many(wanted, 0, () -> proceedMany(call));
    }

    private Mono<Object> one(CallLocks<LockScope> wanted, int held, Supplier<Mono<Object>> method) {
        if (job != null) {
            return job.one(wanted.scope(0), wanted.request(0), method);
        }
        if (held < wanted.size()) {
            return wanted.scope(held).one(wanted.request(held), () -> one(wanted, held + 1, method));
        }
        return method.get();
    }

    private Flux<Object> many(CallLocks<LockScope> wanted, int held, Supplier<Flux<Object>> method) {
        if (job != null) {
            return job.many(wanted.scope(0), wanted.request(0), method);
        }
        if (held < wanted.size()) {
            return wanted.scope(held).many(wanted.request(held), () -> many(wanted, held + 1, method));
        }
        return method.get();
    }

    private Mono<Object> proceedOne(ProxyMethodInvocation call) {
        try {
            return fence.one(result.one(LockedMethod.proceed(call)));
        } catch (Throwable e) {
            return Mono.error(e);
        }
    }

    private Flux<Object> proceedMany(ProxyMethodInvocation call) {
        try {
            return fence.many(result.many(LockedMethod.proceed(call)));
        } catch (Throwable e) {
            return Flux.error(e);
        }
    }
}
