package io.reactivelock.spring.locked;

import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.internal.turns.RolledBackWrites;
import io.reactivelock.spring.LeaderOnly;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.util.ClassUtils;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;

/** The guards that check a leader's writes. The default methods serve an application without the guard's module. */
interface LeaderFences {
    static LeaderFences of(ConfigurableBeanFactory beans) {
        return ClassUtils.isPresent("io.reactivelock.fencing.FencingGuard", beans.getBeanClassLoader())
                ? Guarded.of(beans)
                : new LeaderFences() {};
    }

    /** Advances each guard's fence to the lease's token. */
    default Mono<Void> advance(Lease lease) {
        return Mono.empty();
    }

    /** Fails a call that completes although the guard has rolled back one of its writes. */
    default <T> Flux<T> failIfRolledBack(Flux<T> call) {
        return call;
    }

    /** Reads the lock's fences, and emits one that rejects the lease's token. Never fails. */
    default Mono<Long> rejectingFence(Lease lease) {
        return Mono.empty();
    }

    /** Returns the fence that has rejected the lease's token, if that caused the failure. */
    default OptionalLong rejection(Lease lease, Throwable failure) {
        return OptionalLong.empty();
    }

    /** Returns whether a guard has failed permanently, as it does for a write whose fence is missing. */
    default boolean isPermanentFailure(Throwable failure) {
        return false;
    }

    /** All guards that the application uses, because a method can write to any of its databases. */
    record Guarded(Flux<FencingGuard> guards) implements LeaderFences {
        private static final Logger LOG = Loggers.getLogger(LeaderOnly.class);
        private static final int MAX_CAUSES = 32;

        @SuppressWarnings("unchecked")
        static LeaderFences of(ConfigurableBeanFactory beans) {
            return new Guarded(
                    beans.containsBean(LockScope.GuardedScope.IF_USED)
                            ? beans.getBean(LockScope.GuardedScope.IF_USED, Mono.class)
                                    .flux()
                            : Flux.fromIterable(beans.getBeanProvider(FencingGuard.class).stream()
                                    .toList()));
        }

        @Override
        public Mono<Void> advance(Lease lease) {
            return guards.concatMap(guard -> guard.advance(lease.name(), lease.token()))
                    .then();
        }

        @Override
        public <T> Flux<T> failIfRolledBack(Flux<T> call) {
            return RolledBackWrites.failIfAny(call);
        }

        /** A guard need not support the read. Its rejections are then noticed only when a call fails. */
        @Override
        public Mono<Long> rejectingFence(Lease lease) {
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

        @Override
        public boolean isPermanentFailure(Throwable failure) {
            return causes(failure, FencingGuardException.class).anyMatch(cause -> !cause.isTransient());
        }

        private static <T> Stream<T> causes(Throwable failure, Class<T> type) {
            return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                    .limit(MAX_CAUSES)
                    .filter(type::isInstance)
                    .map(type::cast);
        }

        @Override
        public OptionalLong rejection(Lease lease, Throwable failure) {
            return causes(failure, StaleTokenException.class)
                    .filter(stale -> stale.presented() == lease.token().value())
                    .mapToLong(StaleTokenException::highest)
                    .findFirst();
        }
    }
}
