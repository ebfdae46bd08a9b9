package io.reactivelock.spring.locked;

import io.reactivelock.LockRequest;
import io.reactivelock.LockTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.interceptor.ExposeInvocationInterceptor;
import org.springframework.expression.BeanResolver;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** A method with parsed and validated annotations. It acquires the locks for each call. */
final class LockedMethod {
    private final ResultType result;
    private final List<MethodLock> locks;
    private final BeanResolver beans;

    /** One annotation. */
    record MethodLock(LockNameTemplate name, LockRequest terms, LockScope scope) {
        CallLock of(ProxyMethodInvocation call, BeanResolver beans) {
            return new CallLock(terms.name(name.name(call.getThis(), call.getArguments(), beans)), scope);
        }
    }

    /** One lock of one call. */
    record CallLock(LockRequest request, LockScope scope) {}

    LockedMethod(ResultType result, List<MethodLock> locks, BeanResolver beans) {
        this.result = result;
        this.locks = locks;
        this.beans = beans;
    }

    Object invoke(ProxyMethodInvocation call) {
        return result.fromPublisher(
                result.isMany()
                        ? Flux.defer(() -> new Subscribed(call).many(0))
                        : Mono.defer(() -> new Subscribed(call).one(0)));
    }

    /** One subscription. It nests the locks and calls the method inside the innermost one. */
    private final class Subscribed {
        private final ProxyMethodInvocation call;
        private final List<CallLock> wanted;
        private final long since = now();

        Subscribed(ProxyMethodInvocation call) {
            this.call = call;
            wanted = locks.size() == 1 ? List.of(locks.get(0).of(call, beans)) : inOrder();
        }

        /** Sorts the locks by name, so that all callers use the same order, and removes duplicates. */
        private List<CallLock> inOrder() {
            TreeMap<String, CallLock> byName = new TreeMap<>();
            for (MethodLock lock : locks) {
                CallLock next = lock.of(call, beans);
                byName.putIfAbsent(next.request().name(), next);
            }
            return List.copyOf(byName.values());
        }

        Mono<Object> one(int held) {
            if (held < wanted.size()) {
                return wanted.get(held).scope().one(request(held), () -> one(held + 1));
            }
            try {
                return result.one(proceed(call));
            } catch (Throwable e) {
                return Mono.error(e);
            }
        }

        Flux<Object> many(int held) {
            if (held < wanted.size()) {
                return wanted.get(held).scope().many(request(held), () -> many(held + 1));
            }
            try {
                return result.many(proceed(call));
            } catch (Throwable e) {
                return Flux.error(e);
            }
        }

        /** Reduces the wait time by the time since the subscription, so that the wait times do not add up. */
        private LockRequest request(int held) {
            LockRequest request = wanted.get(held).request();
            if (held == 0) {
                return request;
            }
            Duration left = request.waitTime().minusNanos(now() - since);
            if (left.isNegative() || left.isZero()) {
                throw new LockTimeoutException(request.name(), request.waitTime(), null);
            }
            return request.waitTime(left);
        }

        private static long now() {
            return Schedulers.parallel().now(TimeUnit.NANOSECONDS);
        }
    }

    /**
     * Proceeds with a copy of the invocation, because an invocation tracks its position in the chain and each
     * subscription starts anew. The copy is exposed again, because inner AspectJ advice looks it up and this may be
     * another thread.
     */
    static @Nullable Object proceed(ProxyMethodInvocation call) throws Throwable {
        return ExposeInvocationInterceptor.INSTANCE.invoke(call.invocableClone());
    }

    static ProxyMethodInvocation proxyCall(MethodInvocation invocation) {
        if (invocation instanceof ProxyMethodInvocation call) {
            return call;
        }
        throw new IllegalStateException("expected an invocation of a Spring proxy, but was " + invocation);
    }
}
