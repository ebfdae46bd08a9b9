package io.reactivelock.fencing.internal.locking;

import static io.reactivelock.fencing.FencingGuardException.excerpt;

import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.LeaseLostException;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingException;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.shared.internal.tokens.JointRelease;
import io.reactivelock.shared.internal.tokens.KnownTokens;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * The reactive lock sequence of all guards, APIs and annotations. It acquires the locks of one call in their order,
 * advances their fences together, runs the work, and releases the locks together. If a fence rejects its token, it
 * releases all locks and starts again, with a token above that fence. Each lock has its own limit of attempts.
 * Immutable. (D4, E2, E15)
 *
 * @param <T> the type of the work's values
 */
public record GuardedLocking<T>(
        List<Step<T>> steps,
        boolean beginsWithTransaction,
        Function<List<Lease>, ? extends Publisher<? extends T>> work,
        Recovery<T> recovery) {
    /** A server may keep a lock for each name until the commit, in a table that all its sessions share. */
    private static final int MAX_LOCKS = 100;

    private static final int MAX_CAUSES = 32;

    /** The {@code withLock} of any API. It must cancel the work before it reports a loss, and pass on a cancellation. */
    @FunctionalInterface
    public interface Locks<T> {
        Publisher<T> withLock(LockRequest request, Function<Lease, Flux<T>> work);

        /** Adapts a client for work with at most one value. */
        static <T> Locks<T> of(LockClient client) {
            Objects.requireNonNull(client, "locks");
            return (request, work) ->
                    client.withLock(request, lease -> work.apply(lease).singleOrEmpty());
        }

        static <T> Locks<T> ofMany(LockClient client) {
            Objects.requireNonNull(client, "locks");
            return client::withLockMany;
        }
    }

    /** Continues a call that has failed and has released its locks. */
    @FunctionalInterface
    public interface Recovery<T> {
        /** Returns the rest of the call. {@code hasBegun} tells whether the user's code may have run. */
        Flux<T> after(Throwable error, boolean hasBegun);
    }

    /**
     * One lock of a call.
     *
     * @param fence null if no guard protects this lock
     */
    public record Step<T>(
            LockRequest request, Locks<T> locks, @Nullable LockFence fence) {
        public Step {
            Objects.requireNonNull(request, "request");
        }
    }

    /** Returns a call that commits its advances before it calls the work. */
    public static <T> Flux<T> advancingFirst(
            List<Step<T>> steps, Function<List<Lease>, ? extends Publisher<? extends T>> work) {
        return recovering(steps, false, work, (error, hasBegun) -> fail(error));
    }

    /**
     * Returns a call that leaves its advances to the opening request of a transaction. The work must begin that
     * transaction in the guards' database before it does anything else, because it is repeated after a rejected advance.
     */
    public static <T> Flux<T> beginningWithTransaction(
            List<Step<T>> steps, Function<List<Lease>, ? extends Publisher<? extends T>> work) {
        return recovering(steps, true, work, (error, hasBegun) -> fail(error));
    }

    /** Returns either kind of call, which passes its error to a recovery. */
    public static <T> Flux<T> recovering(
            List<Step<T>> steps,
            boolean beginsWithTransaction,
            Function<List<Lease>, ? extends Publisher<? extends T>> work,
            Recovery<T> recovery) {
        return new GuardedLocking<T>(steps, beginsWithTransaction, work, recovery).attempt(Map.of());
    }

    /**
     * Returns the steps for a user's requests, in name order, so that overlapping calls cannot deadlock.
     *
     * @throws IllegalArgumentException unless there are 1 to 100 requests with distinct names
     */
    public static <T> List<Step<T>> inOrder(Collection<LockRequest> requests, Locks<T> locks, LockFence fence) {
        if (requests.isEmpty() || requests.size() > MAX_LOCKS) {
            throw new IllegalArgumentException(
                    "requests must have 1 to " + MAX_LOCKS + " locks, but had " + requests.size());
        }
        SortedMap<String, Step<T>> byName = new TreeMap<>();
        for (LockRequest request : requests) {
            Step<T> step = new Step<>(request, locks, fence);
            if (byName.put(request.name(), step) != null) {
                throw new IllegalArgumentException(
                        "requests must have distinct names, but had '" + excerpt(request.name()) + "' twice");
            }
        }
        return List.copyOf(byName.values());
    }

    private Flux<T> attempt(Map<Integer, GrantRetry> retries) {
        return Flux.defer(() -> new Attempt(retries).run());
    }

    /** Signals any error, even one that Reactor would throw as fatal. */
    private static <T> Flux<T> fail(Throwable error) {
        return Flux.<T>error(error).hide();
    }

    /** One acquisition of all locks, and the work under them. */
    private final class Attempt {
        /** The retries of the locks whose fences have rejected a token, by their positions. */
        private final Map<Integer, GrantRetry> retries;

        /** The position of the lock whose fence has rejected its token in this attempt, or null. */
        private volatile @Nullable Integer refused;

        /** The leases whose advances are left to the work's transaction, or null until the work is called. */
        private volatile @Nullable Map<LockFence, List<Lease>> due;

        Attempt(Map<Integer, GrantRetry> retries) {
            this.retries = retries;
        }

        Flux<T> run() {
            return lockNext(List.of(), JointRelease.NONE).onErrorResume(this::retryIfRefused);
        }

        private Flux<T> retryIfRefused(Throwable error) {
            Integer position = refused;
            if (position == null) {
                return recovery.after(error, hasBegun());
            }
            Step<T> step = steps.get(position);
            GrantRetry last = retries.getOrDefault(
                    position,
                    GrantRetry.first(
                            step.request(), Objects.requireNonNull(step.fence()).options()));
            Function<GrantRetry, Flux<T>> again = next -> {
                Map<Integer, GrantRetry> changed = new HashMap<>(retries);
                changed.put(position, next);
                return attempt(changed);
            };
            return last.failed(error, again, GuardedLocking::fail);
        }

        private Flux<T> lockNext(List<Lease> outer, JointRelease outerReleases) {
            Step<T> step = steps.get(outer.size());
            GrantRetry retry = retries.get(outer.size());
            return Flux.from(step.locks().withLock(retry == null ? step.request() : retry.request(), lease -> {
                List<Lease> held = new ArrayList<>(outer.size() + 1);
                held.addAll(outer);
                held.add(lease);
                JointRelease releases = steps.size() == 1 ? outerReleases : outerReleases.with(lease);
                return Flux.defer(() -> held.size() < steps.size() ? lockNext(held, releases) : advanceAndWork(held))
                        .doOnError(error -> dropMinimumHolds(held))
                        .doOnTerminate(releases::start)
                        .doOnCancel(() -> CancelledWork.record(lease));
            }));
        }

        private void dropMinimumHolds(List<Lease> held) {
            if (!hasBegun()) {
                held.forEach(GrantRetry::dropMinimumHold);
            }
        }

        /** Returns whether the user's code may have run, which it cannot before the due advances have committed. */
        private boolean hasBegun() {
            Map<LockFence, List<Lease>> left = due;
            return left != null
                    && left.entrySet().stream()
                            .allMatch(ofFence -> ofFence.getValue().stream().noneMatch(ofFence.getKey()::needsAdvance));
        }

        private Flux<T> advanceAndWork(List<Lease> held) {
            Map<LockFence, List<Lease>> now = new LinkedHashMap<>();
            Map<LockFence, List<Lease>> later = new HashMap<>();
            for (int i = 0; i < held.size(); i++) {
                Lease lease = held.get(i);
                LockFence fence = steps.get(i).fence();
                if (fence != null && fence.needsAdvance(lease)) {
                    boolean isDue = beginsWithTransaction && canBeDue(lease);
                    (isDue ? later : now)
                            .computeIfAbsent(fence, first -> new ArrayList<>(1))
                            .add(lease);
                }
            }
            Flux<T> call = Flux.defer(() -> {
                later.forEach((fence, leases) -> leases.forEach(fence::markDue));
                due = later;
                return Flux.<T>from(work.apply(held));
            });
            if (!now.isEmpty() || held.size() > 1) {
                call = advance(now, held).thenMany(call);
            }
            return RolledBackWrites.failIfAny(call)
                    .onErrorMap(error -> !hasBegun(), error -> advanceFailed(held, error));
        }

        /** Fails if a lease was lost during the wait for the other locks or for the fences. (B17) */
        private Mono<Void> advance(Map<LockFence, List<Lease>> leases, List<Lease> held) {
            Mono<Void> advances = Mono.empty();
            for (Map.Entry<LockFence, List<Lease>> ofFence : leases.entrySet()) {
                advances = advances.then(Mono.defer(() -> ofFence.getKey().advance(ofFence.getValue())));
            }
            return advances.then(Mono.defer(() -> failIfLost(held)));
        }

        /** Blames the lock whose fence has rejected its token. A new grant cannot repair a stale enclosing lock. */
        private Throwable advanceFailed(List<Lease> held, Throwable failure) {
            Throwable error = due == null ? failure : withoutWrappers(failure);
            if (error instanceof StaleTokenException stale) {
                for (int i = 0; i < held.size(); i++) {
                    if (held.get(i).name().equals(stale.resource())
                            && steps.get(i).fence() != null) {
                        refused = i;
                        return GrantRetry.advanceFailed(held.get(i), stale);
                    }
                }
            }
            return GrantRetry.asRepeatable(error);
        }
    }

    /**
     * Returns whether a transaction can carry the advance of a lease. A nested call may join a transaction, so that none
     * opens for it. The record of an advance is found by its token's lock name, which an application's own lease can lack.
     */
    private static boolean canBeDue(Lease lease) {
        FencingToken token = lease.token();
        return !lease.isReentry() && lease.name().equals(token.lock()) && !KnownTokens.isShared(token);
    }

    /** Fails if one of the leases is lost. It completes at once while all are valid. */
    public static Mono<Void> failIfLost(List<Lease> leases) {
        for (Lease lease : leases) {
            if (!lease.isValid()) {
                return Flux.fromIterable(leases).concatMap(Lease::failIfLost).then();
            }
        }
        return Mono.empty();
    }

    /** A framework wraps the error of a transaction's begin, whereas callers expect that of the guard. */
    private static Throwable withoutWrappers(Throwable error) {
        return Stream.iterate(error, Objects::nonNull, Throwable::getCause)
                .limit(MAX_CAUSES)
                .filter(cause -> cause instanceof FencingException || cause instanceof LeaseLostException)
                .findFirst()
                .orElse(error);
    }
}
