package io.reactivelock.quarkus.internal;

import io.quarkus.arc.ClientProxy;
import io.quarkus.arc.DefaultBean;
import io.reactivelock.fencing.FencingGuardObserver;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.mutiny.FencedSessions;
import io.reactivelock.fencing.mutiny.MutinyFencingGuard;
import io.reactivelock.mutiny.internal.Bridge;
import io.reactivelock.pgguard.internal.ClientInternals;
import io.reactivelock.sql.internal.SchemaSite;
import io.smallrye.mutiny.Uni;
import io.vertx.mutiny.sqlclient.Pool;
import jakarta.enterprise.inject.Any;
import jakarta.enterprise.inject.Default;
import jakarta.enterprise.inject.Instance;
import jakarta.enterprise.inject.Produces;
import jakarta.inject.Singleton;
import java.util.Optional;
import java.util.function.UnaryOperator;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Fences the reactive datasources. That of the guard bean gets the guard's schema. */
@Singleton
class ReactiveDatabase implements GuardedDatabase {
    private final Instance<io.vertx.sqlclient.Pool> beans;
    private final Instance<MutinyFencingGuard> guards;
    private final Settings settings;
    private final LockUsage usage;

    ReactiveDatabase(
            @Any Instance<io.vertx.sqlclient.Pool> beans,
            Instance<MutinyFencingGuard> guards,
            Settings settings,
            LockUsage usage) {
        this.beans = beans;
        this.guards = guards;
        this.settings = settings;
        this.usage = usage;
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
    public Optional<GuardSchema> prepare() {
        if (usage.hasFencedMethod(true)) {
            Datasource.requireShared(beans, UnaryOperator.identity(), settings);
            Datasource.all(beans, UnaryOperator.identity()).stream()
                    .filter(datasource -> !datasource.isExcluded(settings))
                    .forEach(datasource ->
                            ReactivePoolFence.install(datasource, guards.get().options()));
        } else if (!usage.injects(MutinyFencingGuard.class)
                && !usage.injects(FencedSessions.class)
                && (settings.enforcedTables.isEmpty() || !hasGuard())) {
            return Optional.empty();
        }
        MutinyFencingGuard guard = guards.get();
        settings.requireAppliedTo(MutinyFencingGuard.class, guard.options());
        return Optional.of(new GuardSchema(
                offload(guard.verifySchema()),
                Publications.requireNone(site(), "fencing_guard", settings).then(offload(guard.createSchema())),
                (table, resource) -> offload(guard.enforce(table, resource))));
    }

    /** Inspects the default datasource if it has the guard. An application's own guard may use any pool. */
    private Mono<SchemaSite> site() {
        if (guards.getHandle().getBean().getBeanClass() != ReactiveDatabase.class) {
            return Mono.empty();
        }
        io.vertx.sqlclient.Pool pool =
                ClientProxy.unwrap(beans.select(Default.Literal.INSTANCE).get());
        boolean isMySql = ClientInternals.isMySql(pool);
        return Mono.fromCompletionStage(() -> pool.query(SchemaSite.query(isMySql, "fencing_guard"))
                        .execute()
                        .toCompletionStage())
                .subscribeOn(Schedulers.boundedElastic())
                .timeout(guards.get().options().replyTimeout())
                .map(rows -> SchemaSite.of(isMySql, rows.iterator().next()::getValue));
    }

    private boolean hasGuard() {
        return Datasource.hasDefault(beans.select(Default.Literal.INSTANCE))
                || guards.getHandle().getBean().getBeanClass() != ReactiveDatabase.class;
    }

    /** Subscribes on another thread, because the reply would otherwise return to the context of a blocked one. */
    private static Mono<Void> offload(Uni<Void> call) {
        return Bridge.mono(call).subscribeOn(Schedulers.boundedElastic());
    }
}
