package io.reactivelock.spring.internal.leader;

import io.reactivelock.Lease;
import io.reactivelock.LeaseLoss;
import io.reactivelock.LeaseLostException;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.blocking.HeldLock;
import io.reactivelock.blocking.internal.BlockingCalls;
import io.reactivelock.fencing.internal.locking.RolledBackWrites;
import io.reactivelock.spring.LeaderOnly;
import io.reactivelock.spring.internal.aop.BlockingReturnType;
import io.reactivelock.spring.internal.aop.LockedMethodInterceptor;
import io.reactivelock.spring.internal.aop.ReactiveReturnType;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.BeanFactory;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Runs a {@link LeaderOnly} method if this instance is the leader, and returns an empty result otherwise. */
record LeaderOnlyInterceptor(ElectionRegistry registry, BeanFactory beans) {
    /** A blocking method checks leadership when it is called, and a reactive one on each subscription. */
    @Nullable
    Object invoke(MethodInvocation invocation) throws Throwable {
        ProxyMethodInvocation call = (ProxyMethodInvocation) invocation;
        Object target = call.getThis();
        Method method = AopUtils.getMostSpecificMethod(call.getMethod(), target == null ? null : target.getClass());

        String election = registry.electionName(method);
        if (BlockingReturnType.isBlocking(method)) {
            BlockingReturnType blocking = new BlockingReturnType(method.getReturnType());
            return blocking.orEmpty(invokeBlocking(election, ElectionMethods.isFenced(method), blocking, call));
        }
        ReactiveReturnType returnType = ReactiveReturnType.of(method);
        Flux<Object> values = Flux.using(
                () -> registry.join(election),
                joined -> joined.result().thenMany(invokeReactive(election, () -> returnType.proceed(call))),
                joined -> joined.end().run());
        return returnType.fromPublisher(returnType.isMultiValue() ? values : values.singleOrEmpty());
    }

    private Optional<Object> invokeBlocking(
            String election, boolean isFenced, BlockingReturnType returnType, ProxyMethodInvocation call)
            throws Throwable {
        BlockingCalls.requireBlockingThread("A blocking @LeaderOnly method");
        ElectionRegistry.Participation joined = registry.join(election);
        try {
            BlockingCalls.awaitUninterruptibly(joined.result());
            return invokeIfLeading(election, isFenced, returnType, call);
        } finally {
            joined.end().run();
        }
    }

    private Optional<Object> invokeIfLeading(
            String election, boolean isFenced, BlockingReturnType returnType, ProxyMethodInvocation call)
            throws Throwable {
        boolean isNested = HeldLock.current(election).isPresent();
        LeaderTerm.Call entered = registry.enter(election, isNested);
        if (entered == null) {
            return Optional.empty();
        }
        try {
            BlockingCalls.awaitUninterruptibly(entered.fencesAdvanced());
            BlockingLockClient locks = beans.getBean(LockedMethodInterceptor.BLOCKING_CLIENT, BlockingLockClient.class);
            return entered.lease().isValid()
                    ? (isFenced ? locks : locks.unfenced())
                            .withLease(entered.lease(), lease -> returnType.proceed(call))
                    : Optional.empty();
        } catch (Throwable e) {
            entered.onError(e);
            throw e;
        } finally {
            entered.close();
        }
    }

    /** Runs the work if this instance leads, and completes empty otherwise. */
    private <T> Flux<T> invokeReactive(String election, Supplier<Publisher<T>> work) {
        return Flux.deferContextual(context -> {
            boolean isNested = Lease.current(context, election).isPresent();
            LeaderTerm.Call call = registry.enter(election, isNested);
            return call == null
                    ? Flux.empty()
                    : whileValid(call.lease(), call.fencesAdvanced(), work)
                            .as(RolledBackWrites::failIfAny)
                            .doOnError(call::onError)
                            .doFinally(end -> call.close());
        });
    }

    /** Runs the work while the lease is valid. Cancels it and fails if the term ends, even at shutdown. (B17) */
    private static <T> Flux<T> whileValid(Lease lease, Mono<Void> fencesAdvanced, Supplier<Publisher<T>> work) {
        Mono<LeaseLoss> end = lease.lost().switchIfEmpty(Mono.fromSupplier(() -> steppedDown(lease)));
        return fencesAdvanced
                .thenMany(Flux.<T>defer(() -> lease.isValid() ? work.get() : Flux.empty()))
                .takeUntilOther(end)
                .concatWith(Mono.defer(() ->
                        lease.isValid() ? Mono.empty() : end.flatMap(loss -> Mono.error(new LeaseLostException(loss)))))
                .contextWrite(lease::putInto);
    }

    /** Describes a voluntary release as a loss, for work that was still running. */
    private static LeaseLoss steppedDown(Lease lease) {
        return new LeaseLoss(lease.name(), lease.token(), LeaseLoss.Reason.DISPOSED, Duration.ZERO, null);
    }
}
