package io.reactivelock.spring.locked;

import io.reactivelock.LockRequest;
import io.reactivelock.LockTimeoutException;
import java.time.Duration;
import java.util.Iterator;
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
    /** Each lock nests the work one level deeper, so many more would overflow the stack of a thread. */
    static final int MOST = 100;

    private final long since = now();
    private final List<CallLock<S>> wanted;

    /**
     * One annotation.
     *
     * @param isForEach whether each element of the name's collection gets a lock
     * @param onJoined runs if one lock stands for a whole collection
     */
    record MethodLock<S>(LockNameTemplate name, boolean isForEach, Runnable onJoined, LockRequest terms, S scope) {
        private String oneName(ProxyMethodInvocation call, BeanResolver beans) {
            return name.name(call.getThis(), call.getArguments(), beans, onJoined);
        }

        private Iterator<String> names(ProxyMethodInvocation call, BeanResolver beans) {
            return isForEach
                    ? name.nameOfEach(call.getThis(), call.getArguments(), beans)
                            .iterator()
                    : List.of(oneName(call, beans)).iterator();
        }

        private CallLock<S> named(String lock) {
            return new CallLock<>(terms.name(lock), scope);
        }
    }

    private record CallLock<S>(LockRequest request, S scope) {}

    CallLocks(List<MethodLock<S>> locks, ProxyMethodInvocation call, BeanResolver beans) {
        MethodLock<S> first = locks.get(0);
        wanted = locks.size() == 1 && !first.isForEach()
                ? List.of(first.named(first.oneName(call, beans)))
                : inOrder(locks, call, beans);
    }

    /** Sorts the locks by name, so that all callers use the same order, and removes duplicates. */
    private static <S> List<CallLock<S>> inOrder(
            List<MethodLock<S>> locks, ProxyMethodInvocation call, BeanResolver beans) {
        TreeMap<String, CallLock<S>> byName = new TreeMap<>();
        for (MethodLock<S> lock : locks) {
            for (Iterator<String> names = lock.names(call, beans); names.hasNext(); ) {
                byName.computeIfAbsent(names.next(), lock::named);
                if (byName.size() > MOST) {
                    throw new IllegalArgumentException("with " + lock.name() + ", the call needs more than " + MOST
                            + " locks; split the collection over several calls, or take one lock for the whole group");
                }
            }
        }
        if (byName.isEmpty()) {
            throw new IllegalArgumentException("the collection in "
                    + locks.get(0).name() + " is empty, so the call has no lock; pass an element, or skip the call");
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
