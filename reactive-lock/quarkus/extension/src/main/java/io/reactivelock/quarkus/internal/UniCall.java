package io.reactivelock.quarkus.internal;

import io.quarkus.runtime.LaunchMode;
import io.reactivelock.DelegatingLockClient;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.mutiny.FencedSessions;
import io.reactivelock.fencing.mutiny.MutinyFencingGuard;
import io.reactivelock.mutiny.MutinyLease;
import io.reactivelock.mutiny.MutinyLockClient;
import io.reactivelock.mutiny.internal.Bridge;
import io.reactivelock.mutiny.internal.Caller;
import io.reactivelock.mutiny.internal.ExclusiveTransaction;
import io.reactivelock.mutiny.internal.SessionState;
import io.reactivelock.quarkus.Locked.OnBusy;
import io.reactivelock.recipes.internal.JobMethod;
import io.reactivelock.recipes.internal.JobTrigger;
import io.reactivelock.shared.internal.SingleTryLockClient;
import io.reactivelock.shared.internal.tokens.JointRelease;
import io.smallrye.mutiny.Uni;
import io.smallrye.mutiny.infrastructure.Infrastructure;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * Runs a method in {@code sessions.lockAllAndWrite}. A job runs in {@code sessions.write} inside {@code guard.withLock},
 * so that its fence advances before it claims its period. The method's {@code @WithTransaction} joins that write.
 *
 * @param fence null if the method is not fenced
 * @param mayBlock whether the method stays off the event loop if its caller is. Hibernate Reactive needs the event loop,
 *     and any method could open a session.
 */
record UniCall(
        LockedMethod method,
        LockClient locks,
        MutinyLockClient client,
        @Nullable Fence fence,
        @Nullable JobMethod job,
        boolean mayBlock)
        implements LockedCalls.Call {
    private static final boolean HAS_SESSIONS = Feature.present().contains(Feature.HIBERNATE_REACTIVE);

    record Fence(MutinyFencingGuard guard, FencedSessions sessions, CallersTransaction.@Nullable Joiner joiner) {}

    static UniCall of(LockedMethod method, LockClient locks, @Nullable Fence fence, @Nullable JobMethod job) {
        OnBusy onBusy = job == null ? method.locked().onBusy() : OnBusy.SKIP;
        LockClient used = onBusy == OnBusy.WAIT ? locks : new SingleTryLockClient(locks, onBusy == OnBusy.FAIL);
        return new UniCall(method, used, MutinyLockClient.create(used), fence, job, !HAS_SESSIONS);
    }

    @Override
    public Uni<Object> invoke(Supplier<CallLocks> names, Callable<?> body) {
        if (fence == null) {
            boolean isOnWorker = mayBlock && Infrastructure.canCallerThreadBeBlocked();
            return Uni.createFrom()
                    .deferred(() -> isOnWorker && Infrastructure.canCallerThreadBeBlocked()
                            ? runOnWorker(names, body)
                            : run(names, body));
        }
        return Caller.uni(Caller::sessionState).chain(state -> switch (state) {
            case NONE -> run(names, body);
            case TRANSACTION -> runInTransaction(names, body);
            // The transaction of a test can never commit, so it needs no fence.
            case ROLLBACK_ONLY ->
                (LaunchMode.current() == LaunchMode.TEST ? new UniCall(method, locks, client, null, job, false) : this)
                        .run(names, body);
            case OPEN ->
                throw new IllegalStateException(
                        method.name() + " was called while " + SessionState.OPEN_SESSION_ADVICE);
        });
    }

    /** Exclusive locks join a transaction that has begun without one. Otherwise the guard nests or rejects the call. */
    private Uni<Object> runInTransaction(Supplier<CallLocks> names, Callable<?> body) {
        CallersTransaction.Joiner joiner = Objects.requireNonNull(fence).joiner();
        CallersTransaction transaction =
                joiner != null && job == null && method.options().permits().isEmpty() ? joiner.current() : null;
        if (transaction == null) {
            return run(names, body);
        }
        CallLocks all = names.get();
        JoinedTransaction.rejectConnections(method, all.arguments());
        return transaction.run(method, locks, all, 0, () -> proceed(body));
    }

    private Uni<Object> runOnWorker(Supplier<CallLocks> names, Callable<?> body) {
        WorkerBody worker = new WorkerBody();
        Uni<?> placed = worker.call(() -> proceed(body));
        return worker.around(run(names, () -> placed));
    }

    private Uni<Object> run(Supplier<CallLocks> names, Callable<?> body) {
        CallLocks all = names.get();
        if (fence != null) {
            JoinedTransaction.rejectConnections(method, all.arguments());
        }
        // A guarded write allows nested calls itself.
        boolean hasUnfencedTransaction = fence == null
                && method.annotation(MethodValidator.WITH_TRANSACTION).isPresent();
        Callable<?> work = hasUnfencedTransaction ? () -> allowNestedCalls(all, body) : body;
        if (job != null) {
            return trigger(job, all.request(0), work);
        }
        if (fence != null) {
            return fence.sessions()
                    .lockAllAndWrite(
                            all.isLast(0) ? client : withOneWaitTime(all),
                            all.requests(),
                            (Object session) -> join(session, work));
        }
        return all.isLast(0)
                ? client.withLock(all.request(0), lease -> proceed(work))
                : lockAll(all, 0, JointRelease.NONE, work);
    }

    /** The transaction spans the whole method, so no other one can overlap it under these locks. */
    private static Uni<?> allowNestedCalls(CallLocks all, Callable<?> body) {
        Set<String> names = all.requests().stream().map(LockRequest::name).collect(Collectors.toSet());
        return Bridge.uni(
                Bridge.mono(proceed(body)).contextWrite(context -> ExclusiveTransaction.mark(context, names)));
    }

    private MutinyLockClient withOneWaitTime(CallLocks all) {
        return MutinyLockClient.create(new DelegatingLockClient(locks) {
            @Override
            public <T> Mono<T> withLock(
                    LockRequest request, Function<? super Lease, ? extends Mono<? extends T>> work) {
                return Mono.defer(() -> locks().<T>withLock(all.afterWaiting(request), work));
            }
        });
    }

    /** Takes the locks of an unfenced method, whose application may have no guard. */
    private Uni<Object> lockAll(CallLocks all, int index, JointRelease outer, Callable<?> body) {
        return client.withLock(all.request(index), lease -> {
            JointRelease releases =
                    outer.with(lease.token(), () -> JointRelease.startRelease(Bridge.mono(lease.release())));
            return Uni.createFrom()
                    .deferred(() -> all.isLast(index) ? proceed(body) : lockAll(all, index + 1, releases, body))
                    .onItemOrFailure()
                    .invoke(releases::start);
        });
    }

    /** The job's steps run on Reactor's threads, so {@link Caller} returns to the Vert.x context after each. */
    private Uni<Object> trigger(JobMethod job, LockRequest request, Callable<?> body) {
        Function<JobTrigger, Uni<Object>> attempt =
                trigger -> lock(trigger.limit(request), lease -> writeIfClaimed(job, trigger, lease, body));
        return Caller.uni(caller ->
                job.run(trigger -> caller.work(() -> attempt.apply(trigger))).singleOrEmpty());
    }

    private Uni<Object> writeIfClaimed(JobMethod job, JobTrigger trigger, MutinyLease lease, Callable<?> body) {
        return Caller.uni(caller -> job.ifClaimed(trigger, () -> caller.<Object>work(() -> write(lease, body)))
                .singleOrEmpty());
    }

    private Uni<Object> lock(LockRequest request, Function<MutinyLease, Uni<?>> work) {
        return fence == null ? client.withLock(request, work) : fence.guard().withLock(client, request, work);
    }

    /** The lambda takes an {@code Object}, so that this class also loads without Hibernate Reactive. */
    private Uni<?> write(MutinyLease lease, Callable<?> body) {
        return fence == null ? proceed(body) : fence.sessions().write(lease, (Object session) -> join(session, body));
    }

    private Uni<?> join(Object session, Callable<?> body) {
        return JoinedTransaction.around(method, session, () -> proceed(body));
    }

    private static Uni<?> proceed(Callable<?> body) {
        try {
            return (Uni<?>) body.call();
        } catch (Exception e) {
            return Uni.createFrom().failure(e);
        }
    }
}
