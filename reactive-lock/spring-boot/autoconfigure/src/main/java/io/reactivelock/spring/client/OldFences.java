package io.reactivelock.spring.client;

import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.spring.internal.OptionalClasses;
import io.reactivelock.spring.internal.pools.FencedPools;
import io.reactivelock.spring.internal.pools.PoolFence;
import io.reactivelock.spring.internal.pools.PoolState;
import java.time.Duration;
import java.util.List;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/**
 * Deletes old fences in the application's own databases: those of its SQL guards, or the targets of its primary routing
 * pool. Other pools are skipped, because their database may belong to a service that holds its locks for longer.
 */
record OldFences(ConfigurableListableBeanFactory beans, Duration age) {
    private static final boolean HAS_JDBC = OptionalClasses.has("io.reactivelock.fencing.jdbc.JdbcFencingGuard");
    private static final boolean HAS_R2DBC = OptionalClasses.has("io.reactivelock.fencing.r2dbc.R2dbcFencingGuard");

    /** Emits the number of deleted fences for each database. A failure in one database does not stop the others. */
    Flux<Long> delete() {
        return Flux.defer(() -> {
                    List<PoolFence> pools = primaryPools();
                    return pools.stream().anyMatch(pool -> pool.role() == PoolFence.Role.TENANT)
                            ? Flux.fromIterable(pools).concatMapDelayError(this::deleteIfFenced)
                            : guards().distinct(FencingGuard::fence).concatMapDelayError(this::deleteThrough);
                })
                .subscribeOn(Schedulers.boundedElastic()); // looking up a bean can block
    }

    private List<PoolFence> primaryPools() {
        return beans.getBeanProvider(FencedPools.class).stream()
                .flatMap(pools -> pools.all().stream())
                .filter(pool ->
                        pool.role() != PoolFence.Role.OTHER && !pool.isWrapper() && pool.state() != PoolState.EXCLUDED)
                .toList();
    }

    /** Avoids requesting the starter's lazy guards, which would fail on a database without their schema. */
    private Flux<FencingGuard> guards() {
        Flux<FencingGuard> guards = Flux.just(beans.getBeanNamesForType(FencingGuard.class, false, false))
                .mapNotNull(beans::getSingleton)
                .ofType(FencingGuard.class);
        if (HAS_JDBC) {
            guards = guards.concatWith(Mono.justOrEmpty(
                            beans.getBeanProvider(PrimaryJdbcGuard.class).getIfAvailable())
                    .mapNotNull(PrimaryJdbcGuard::guard));
        }
        if (HAS_R2DBC) {
            guards = guards.concatWith(
                    Mono.justOrEmpty(beans.getBeanProvider(GuardIfUsed.class).getIfAvailable())
                            .flatMap(GuardIfUsed::guard));
        }
        return guards;
    }

    private Mono<Long> deleteIfFenced(PoolFence pool) {
        return pool.probe()
                .timeout(pool.guard().options().replyTimeout())
                .then(Mono.defer(() -> pool.state() == PoolState.FENCED ? deleteThrough(pool.guard()) : Mono.empty()));
    }

    private Mono<Long> deleteThrough(FencingGuard guard) {
        if (HAS_R2DBC && guard instanceof R2dbcFencingGuard reactive) {
            return reactive.deleteOldFences(age);
        }
        if (HAS_JDBC && guard instanceof JdbcFencingGuard) {
            return Mono.fromCallable(() -> deleteBlocking(guard))
                    .subscribeOn(Schedulers.boundedElastic())
                    .flatMap(outcome -> outcome);
        }
        return Mono.empty();
    }

    /** Returns a failure as a value, because Reactor would log the interrupt that a cancellation causes. */
    private Mono<Long> deleteBlocking(FencingGuard guard) {
        try {
            return Mono.just(((JdbcFencingGuard) guard).deleteOldFences(age));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Mono.error(e);
        } catch (RuntimeException e) {
            return Mono.error(e);
        }
    }
}
