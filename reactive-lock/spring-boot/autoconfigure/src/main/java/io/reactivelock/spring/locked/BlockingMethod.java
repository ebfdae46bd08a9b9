package io.reactivelock.spring.locked;

import io.reactivelock.Lease;
import io.reactivelock.blocking.internal.BlockingCalls;
import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.spring.internal.orm.OrmSessions;
import io.reactivelock.spring.locked.CallLocks.MethodLock;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.expression.BeanResolver;

/**
 * A method that runs on the caller's thread, inside the innermost of its locks.
 *
 * @param job null unless the method runs once per period
 * @param transactions null if the application has no spring-tx
 */
record BlockingMethod(
        BlockingResult result,
        List<MethodLock<BlockingScope>> locks,
        BeanResolver beans,
        MethodFence fence,
        @Nullable PeriodicJob job,
        @Nullable ThreadTransactions transactions)
        implements LockedMethod {
    @Override
    public @Nullable Object invoke(ProxyMethodInvocation call) throws Throwable {
        CallLocks<BlockingScope> wanted = new CallLocks<>(locks, call, beans);
        if (job != null && !job.calls().enter(false)) {
            return result.orEmpty(Optional.empty());
        }
        try {
            return result.orEmpty(
                    transactions == null
                            ? run(call, wanted, 0)
                            : transactions.around(call, () -> run(call, wanted, 0)));
        } finally {
            if (job != null) {
                job.calls().leave();
            }
        }
    }

    private Optional<Object> run(ProxyMethodInvocation call, CallLocks<BlockingScope> wanted, int held)
            throws Throwable {
        if (held < wanted.size()) {
            return wanted.scope(held)
                    .run(
                            wanted.request(held),
                            lease ->
                                    job == null ? run(call, wanted, held + 1) : runIfClaimed(job, lease, call, wanted));
        }
        if (transactions == null) {
            return fence.run(() -> result.proceed(call));
        }
        ThreadTransactions.endAdmission();
        try {
            return fence.run(() -> {
                Optional<Object> value = result.proceed(call);
                OrmSessions.flushBeforeRelease();
                return value;
            });
        } finally {
            if (ThreadLeases.all().size() == wanted.size()) { // the outer code of a re-entry may still use them
                OrmSessions.returnConnections();
            }
        }
    }

    /** Runs a job under its only lock, unless the period has already run. */
    private Optional<Object> runIfClaimed(
            PeriodicJob job, Lease lease, ProxyMethodInvocation call, CallLocks<BlockingScope> wanted)
            throws Throwable {
        if (!BlockingCalls.awaitUninterruptibly(job.claim(lease)).orElseThrow()) {
            return Optional.empty();
        }
        try {
            return run(call, wanted, 1);
        } catch (Throwable e) {
            job.warnOfUnfinishedRun(e);
            throw e;
        }
    }
}
