package io.reactivelock.spring.locked;

import io.reactivelock.Lease;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.recipes.LeaderElection;
import io.reactivelock.spring.LeaderOnly;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.util.ClassUtils;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * One term of this instance in an election.
 *
 * @param fenced completes when every guard has advanced the term's token; a subscription after an error tries again
 */
record LeaderTerm(Lease lease, Mono<Void> fenced) {
    private static final Logger LOG = Loggers.getLogger(LeaderOnly.class);

    /** Emits each term of this instance, and advances the fences at its start. */
    static Flux<LeaderTerm> campaign(LeaderElection election, LockRequest request, ConfigurableBeanFactory beans) {
        boolean hasGuards = ClassUtils.isPresent("io.reactivelock.fencing.FencingGuard", beans.getBeanClassLoader());
        return hasGuards
                ? Guarded.campaign(election, request, Guarded.guards(beans))
                : election.campaign(request).map(lease -> new LeaderTerm(lease, Mono.empty()));
    }

    /** A class of its own, so that the JVM loads it only if a guard is on the class path. */
    private static final class Guarded {
        /** Returns all guards that the application uses, because a method can write to any of its databases. */
        @SuppressWarnings("unchecked")
        static Flux<FencingGuard> guards(ConfigurableBeanFactory beans) {
            return beans.containsBean(LockScope.GuardedScope.IF_USED)
                    ? beans.getBean(LockScope.GuardedScope.IF_USED, Mono.class).flux()
                    : Flux.fromIterable(
                            beans.getBeanProvider(FencingGuard.class).stream().toList());
        }

        /**
         * Ends a term whose advance is rejected, and asks for a higher token. The client does the latter by itself only
         * for the guards of this library, and a bean can be an application's own guard.
         */
        static Flux<LeaderTerm> campaign(LeaderElection election, LockRequest request, Flux<FencingGuard> guards) {
            Sinks.Empty<Void> rejection = Sinks.empty();
            return election.campaign(request)
                    .map(lease -> term(lease, guards, rejection))
                    .takeUntilOther(rejection.asMono())
                    .onErrorResume(
                            StaleTokenException.class,
                            stale -> campaign(election, request.tokenAbove(stale.highest()), guards));
        }

        private static LeaderTerm term(Lease lease, Flux<FencingGuard> guards, Sinks.Empty<Void> rejection) {
            Mono<Void> fenced = guards.concatMap(guard -> guard.advance(lease.name(), lease.token()))
                    .then(Mono.just(true))
                    .doOnError(StaleTokenException.class, rejection::tryEmitError)
                    .cacheInvalidateIf(done -> false)
                    .then();
            fenced.subscribe(
                    null,
                    e -> LOG.warn(
                            "Election '" + lease.name()
                                    + "' could not advance its fence yet; check the guard's database",
                            e));
            return new LeaderTerm(lease, fenced);
        }
    }
}
