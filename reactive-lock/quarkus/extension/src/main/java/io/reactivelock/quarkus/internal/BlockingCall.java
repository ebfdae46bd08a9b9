package io.reactivelock.quarkus.internal;

import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.LockTimeoutException;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.blocking.internal.BlockingCalls;
import io.reactivelock.quarkus.Locked;
import io.reactivelock.recipes.internal.BlockingJob;
import io.reactivelock.recipes.internal.BlockingJob.Result;
import io.reactivelock.recipes.internal.JobMethod;
import io.reactivelock.shared.internal.tokens.JointRelease;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs a method on the caller's thread, where the fenced connections find its leases.
 *
 * @param jta null if the application has no JDBC datasource
 */
record BlockingCall(
        LockedMethod method,
        BlockingLockClient client,
        @Nullable JtaFence jta,
        @Nullable JobMethod job,
        Preparation preparation)
        implements LockedCalls.Call {
    /** Runs between the last lock and the method. Only an application with Hibernate ORM has such a bean. */
    interface Preparation {
        void onLocksAcquired(Object arguments);
    }

    static BlockingCall of(
            LockedMethod method,
            LockClient locks,
            @Nullable JtaFence jta,
            @Nullable JobMethod job,
            Preparation preparation) {
        BlockingLockClient client = BlockingLockClient.create(locks);
        if (!method.locked().fenced()) {
            client = client.unfenced();
        } else if (jta != null && (job != null || jta.database().hasInterceptors())) {
            // A job must not claim its period before its fence has advanced. Other methods advance at their first
            // statement if they can.
            client = jta.database().fenced(client);
        }
        return new BlockingCall(method, client, jta, job, preparation);
    }

    @Override
    public @Nullable Object invoke(Supplier<CallLocks> names, Callable<?> body) throws Exception {
        CallLocks locks = names.get();
        boolean joinsTest = jta != null && jta.admit(method, locks);
        // The transaction of a test began before the lock, and never commits.
        Object value = (joinsTest ? new BlockingCall(method, client.unfenced(), jta, job, preparation) : this)
                .run(locks, body);
        return value == null && mayBeSkipped() && method.source().getReturnType() == Optional.class
                ? Optional.empty()
                : value;
    }

    private boolean mayBeSkipped() {
        return job != null || method.locked().onBusy() == Locked.OnBusy.SKIP;
    }

    private @Nullable Object run(CallLocks locks, Callable<?> body) throws Exception {
        if (job == null) {
            return lock(locks, 0, JointRelease.NONE, body).orElse(null);
        }
        BlockingJob.Attempt<Exception> attempt = trigger -> client.tryWithLock(
                        trigger.limit(locks.request(0)),
                        lease -> BlockingJob.runIfClaimed(
                                job, trigger, trigger.claim(lease), () -> proceed(locks, body)))
                .orElse(Result.of(Result.Status.LOCK_HELD));
        BlockingJob<Exception> call = new BlockingJob<>(job, attempt, BlockingJob.Rescheduler.NONE);
        return call.start().value();
    }

    private Optional<Object> lock(CallLocks locks, int index, JointRelease outer, Callable<?> body) throws Exception {
        LockRequest request = locks.request(index);
        BlockingLockClient.Work<Optional<Object>, Exception> work = lease -> {
            JointRelease releases = BlockingCalls.withInnermostLease(outer);
            try {
                return locks.isLast(index) ? proceed(locks, body) : lock(locks, index + 1, releases, body);
            } finally {
                releases.start();
            }
        };
        return switch (method.locked().onBusy()) {
            case WAIT -> client.withLock(request, work);
            case SKIP -> client.tryWithLock(request, work).flatMap(value -> value);
            case FAIL ->
                client.tryWithLock(request, work)
                        .orElseThrow(() -> new LockTimeoutException(request.name(), Duration.ZERO, null));
        };
    }

    private Optional<Object> proceed(CallLocks locks, Callable<?> body) throws Exception {
        preparation.onLocksAcquired(locks.arguments());
        return Optional.ofNullable(body.call());
    }
}
