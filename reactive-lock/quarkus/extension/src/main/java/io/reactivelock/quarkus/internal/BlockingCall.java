package io.reactivelock.quarkus.internal;

import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.LockTimeoutException;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.blocking.internal.BlockingCalls;
import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.quarkus.Locked;
import io.reactivelock.recipes.internal.BlockingJob;
import io.reactivelock.recipes.internal.JobMethod;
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
        /** {@code isNewInTransaction} tells whether one of the locks has just joined the current transaction. */
        void onLocksAcquired(Object arguments, boolean isNewInTransaction);
    }

    static BlockingCall of(
            LockedMethod method,
            LockClient locks,
            @Nullable JtaFence jta,
            @Nullable JobMethod job,
            Preparation preparation) {
        BlockingLockClient client = BlockingLockClient.create(jta == null ? locks : jta.clientFor(method, locks));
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
        boolean isNewInTransaction = jta != null && jta.admit(method, locks, job != null);
        Object value = run(locks, () -> {
            preparation.onLocksAcquired(locks.arguments(), isNewInTransaction);
            if (jta != null && isNewInTransaction) {
                jta.cover(locks);
            }
            return Optional.ofNullable(body.call());
        });
        return value == null && mayBeSkipped() && method.source().getReturnType() == Optional.class
                ? Optional.empty()
                : value;
    }

    private boolean mayBeSkipped() {
        return job != null || method.locked().onBusy() == Locked.OnBusy.SKIP;
    }

    private @Nullable Object run(CallLocks locks, Callable<Optional<Object>> body) throws Exception {
        if (job == null) {
            return BlockingCalls.<Optional<Object>, Exception>underAll(
                            locks.requests().size(), (index, rest) -> lock(locks.request(index), rest), body::call)
                    .orElse(null);
        }
        BlockingJob.Attempt<Exception> attempt = trigger -> client.tryWithLock(
                        trigger.limit(locks.request(0)),
                        lease -> BlockingJob.runIfClaimed(job, trigger, trigger.claim(lease), body::call))
                .flatMap(value -> value);
        BlockingJob<Exception> call = new BlockingJob<>(job, attempt, BlockingJob.Rescheduler.NONE);
        return call.start().orElse(null);
    }

    private Optional<Object> lock(LockRequest request, ThreadLeases.Call<Optional<Object>, Exception> rest)
            throws Exception {
        BlockingLockClient.Work<Optional<Object>, Exception> work = _ -> rest.run();
        return switch (method.locked().onBusy()) {
            case WAIT -> client.withLock(request, work);
            case SKIP -> client.tryWithLock(request, work).flatMap(value -> value);
            case FAIL ->
                client.tryWithLock(request, work)
                        .orElseThrow(() -> new LockTimeoutException(request.name(), Duration.ZERO, null));
        };
    }
}
