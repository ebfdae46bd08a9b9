package io.reactivelock.spring.internal.aop;

import io.reactivelock.LockRequest;
import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.spring.internal.aop.InvocationLocks.LockAttribute;
import io.reactivelock.spring.internal.orm.CacheBypass;
import io.reactivelock.spring.internal.orm.OrmSessions;
import io.reactivelock.spring.internal.scheduling.PeriodicJob;
import io.reactivelock.spring.internal.transaction.BlockingTransactionPolicy;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.expression.BeanResolver;

/**
 * A blocking {@code @Locked} method. Acquires its locks and invokes the target on the calling thread.
 *
 * @param job null unless the method runs once per period
 * @param policy null if spring-tx is absent
 * @param caches null if Hibernate is absent, or may read its caches
 */
record BlockingLockedMethod(
        BlockingReturnType returnType,
        List<LockAttribute<BlockingLockExecutor>> attributes,
        BeanResolver beans,
        FenceUsageTracker tracker,
        @Nullable PeriodicJob job,
        @Nullable BlockingTransactionPolicy policy,
        @Nullable CacheBypass caches)
        implements LockedMethod {
    @Override
    public @Nullable Object invoke(ProxyMethodInvocation call) throws Throwable {
        InvocationLocks<BlockingLockExecutor> locks = new InvocationLocks<>(attributes, call, beans);
        return returnType.orEmpty(
                policy == null
                        ? lockAndProceed(call, locks, 0)
                        : policy.around(call, () -> lockAndProceed(call, locks, 0)));
    }

    private Optional<Object> lockAndProceed(
            ProxyMethodInvocation call, InvocationLocks<BlockingLockExecutor> locks, int index) throws Throwable {
        if (index < locks.size()) {
            BlockingLockExecutor executor = locks.executor(index);
            LockRequest request = locks.request(index);
            if (job == null) {
                return executor.execute(request, lease -> lockAndProceed(call, locks, index + 1));
            }
            return new BlockingJobCall(executor, request)
                    .run(job, call.getProxy(), () -> lockAndProceed(call, locks, index + 1));
        }
        if (policy == null) {
            return tracker.track(() -> returnType.proceed(call));
        }
        BlockingTransactionPolicy.onLocksAcquired();
        Runnable restoreCaches = caches == null ? () -> {} : caches.coverOpenSessions();
        try {
            return tracker.track(() -> {
                Optional<Object> value = returnType.proceed(call);
                OrmSessions.flushBeforeRelease();
                return value;
            });
        } finally {
            restoreCaches.run();
            if (ThreadLeases.all().size() == locks.size()) { // otherwise an enclosing call may still need them
                OrmSessions.returnConnections();
            }
        }
    }
}
