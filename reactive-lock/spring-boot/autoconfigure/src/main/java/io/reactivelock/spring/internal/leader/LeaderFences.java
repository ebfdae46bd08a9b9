package io.reactivelock.spring.internal.leader;

import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.internal.locking.LockFence;
import io.reactivelock.spring.LeaderOnly;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.stream.Stream;
import reactor.core.Exceptions;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * The guards that check a leader's writes: all that the application uses, because a method can write to any of its
 * databases, or none if the election is not fenced.
 */
record LeaderFences(Flux<FencingGuard> guards) {
    private static final Logger LOG = Loggers.getLogger(LeaderOnly.class);
    private static final int MAX_CAUSES = 32;

    /** Advances each guard's fence to the lease's token. */
    Mono<Void> advance(Lease lease) {
        return guards.concatMap(guard -> LockFence.of(guard).advance(List.of(lease)))
                .then();
    }

    /**
     * Emits the value of a fence that is above the lease's token, if there is one. Ignores errors, because not every
     * guard can read its fence. A failed call still reveals a rejection.
     */
    Mono<Long> rejectingFence(Lease lease) {
        return guards.concatMapDelayError(guard -> rejectingFence(guard, lease))
                .next()
                .doOnError(e -> LOG.debug("Could not check the fence of election '" + lease.name() + "'", e))
                .onErrorComplete();
    }

    /**
     * Advances again if cleanup has deleted the fence, or a restore has lowered it. The guard then either restores
     * the fence, or reports the token that the next term must exceed.
     */
    private static Mono<Long> rejectingFence(FencingGuard guard, Lease lease) {
        long token = lease.token().value();
        return guard.highestToken(lease.name())
                .map(FencingToken::value)
                .defaultIfEmpty(0L)
                .delayUntil(fence -> fence < token ? guard.advance(lease.name(), lease.token()) : Mono.empty())
                .filter(fence -> fence > token)
                .onErrorResume(StaleTokenException.class, stale -> Mono.just(stale.highest()));
    }

    /** Returns whether a guard has failed permanently, as it does for a write whose fence is missing. */
    boolean isPermanentFailure(Throwable failure) {
        return causes(failure, FencingGuardException.class)
                .anyMatch(cause -> cause.kind() == FencingGuardException.Kind.PERMANENT);
    }

    private static <T> Stream<T> causes(Throwable failure, Class<T> type) {
        return Exceptions.unwrapMultiple(failure).stream()
                .flatMap(one -> Stream.iterate(one, Objects::nonNull, Throwable::getCause)
                        .limit(MAX_CAUSES))
                .filter(type::isInstance)
                .map(type::cast);
    }

    /** Returns the fence's value if the failure is a rejection of the lease's token. */
    OptionalLong rejection(Lease lease, Throwable failure) {
        return causes(failure, StaleTokenException.class)
                .filter(stale -> stale.presented() == lease.token().value())
                .mapToLong(StaleTokenException::highest)
                .findFirst();
    }
}
