package io.reactivelock.spring.locked;

import io.reactivelock.LockRequest;
import io.reactivelock.LockTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.expression.BeanResolver;
import reactor.core.scheduler.Schedulers;

/**
 * The locks of one call, in the order of their acquisition.
 *
 * @param <S> the strategy that runs work under one lock
 */
final class CallLocks<S> {
    private final long since = now();
    private final List<CallLock<S>> wanted;

    /** One annotation. */
    record MethodLock<S>(LockNameTemplate name, LockRequest terms, S scope) {
        private CallLock<S> of(ProxyMethodInvocation call, BeanResolver beans) {
            return new CallLock<>(terms.name(name.name(call.getThis(), call.getArguments(), beans)), scope);
        }
    }

    private record CallLock<S>(LockRequest request, S scope) {}

    CallLocks(List<MethodLock<S>> locks, ProxyMethodInvocation call, BeanResolver beans) {
        wanted = locks.size() == 1 ? List.of(locks.get(0).of(call, beans)) : inOrder(locks, call, beans);
    }

    /** Sorts the locks by name, so that all callers use the same order, and removes duplicates. */
    private static <S> List<CallLock<S>> inOrder(
            List<MethodLock<S>> locks, ProxyMethodInvocation call, BeanResolver beans) {
        TreeMap<String, CallLock<S>> byName = new TreeMap<>();
        for (MethodLock<S> lock : locks) {
            CallLock<S> next = lock.of(call, beans);
            byName.putIfAbsent(next.request().name(), next);
        }
        return List.copyOf(byName.values());
    }

    int size() {
        return wanted.size();
    }

    S scope(int index) {
        return wanted.get(index).scope();
    }

    /** Reduces the wait time by the time since the call, so that the wait times do not add up. */
    LockRequest request(int index) {
        LockRequest request = wanted.get(index).request();
        if (index == 0) {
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
