package io.reactivelock.quarkus.internal;

import io.quarkus.arc.DefaultBean;
import io.reactivelock.blocking.internal.BlockingCalls;
import io.reactivelock.fencing.FencingGuardObserver;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.mutiny.FencedSessions;
import io.reactivelock.fencing.mutiny.MutinyFencingGuard;
import io.reactivelock.mutiny.internal.Bridge;
import io.smallrye.mutiny.Uni;
import io.vertx.mutiny.sqlclient.Pool;
import jakarta.enterprise.inject.Instance;
import jakarta.enterprise.inject.Produces;
import jakarta.inject.Singleton;
import reactor.core.scheduler.Schedulers;

/** The guard on the default reactive datasource. */
@Singleton
class ReactiveDatabase implements GuardedDatabase {
    private final Instance<MutinyFencingGuard> guards;

    ReactiveDatabase(Instance<MutinyFencingGuard> guards) {
        this.guards = guards;
    }

    @Produces
    @Singleton
    @DefaultBean
    static MutinyFencingGuard guard(
            Instance<Pool> pools,
            FencingGuardOptions options,
            Settings settings,
            Instance<FencingGuardObserver> observers) {
        Pool pool = LockBeans.defaultBean(pools, "Fencing a Uni needs a default reactive datasource");
        return MutinyFencingGuard.create(pool, LockBeans.observed(settings.applyTo(options), observers));
    }

    @Override
    public void prepare(LockUsage usage, Settings settings) {
        if (!usage.hasFencedMethod(true)
                && !usage.injects(MutinyFencingGuard.class)
                && !usage.injects(FencedSessions.class)
                && settings.enforcedTables.isEmpty()) {
            return;
        }
        MutinyFencingGuard guard = guards.get();
        await(settings.initializesSchema ? guard.createSchema() : guard.verifySchema());
        settings.enforcedTables.forEach((table, resource) -> await(guard.enforce(table, resource)));
    }

    /**
     * Subscribes on another thread, because the reply would otherwise return to a Vert.x context of the blocked one.
     */
    private static void await(Uni<Void> call) {
        BlockingCalls.awaitUninterruptibly(Bridge.mono(call).subscribeOn(Schedulers.boundedElastic()));
    }
}
