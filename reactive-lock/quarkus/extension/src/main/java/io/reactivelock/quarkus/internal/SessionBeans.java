package io.reactivelock.quarkus.internal;

import io.quarkus.arc.DefaultBean;
import io.reactivelock.fencing.mutiny.FencedSessions;
import io.reactivelock.fencing.mutiny.MutinyFencingGuard;
import jakarta.enterprise.inject.Instance;
import jakarta.enterprise.inject.Produces;
import jakarta.inject.Singleton;
import org.hibernate.reactive.mutiny.Mutiny;

/** The guarded transactions of Hibernate Reactive's default persistence unit. */
@Singleton
class SessionBeans {
    @Produces
    @Singleton
    @DefaultBean
    FencedSessions sessions(
            Instance<MutinyFencingGuard> guards, Instance<Mutiny.SessionFactory> factories, Settings settings) {
        String rule = "Fencing a Uni needs Hibernate Reactive's default persistence unit on the default datasource";
        // A guarded session borrows from the guard's pool, and would otherwise write to the wrong database.
        if (!settings.get("quarkus.hibernate-orm.datasource", "<default>").equals("<default>")) {
            throw new IllegalStateException(rule + ", or the application's own MutinyFencingGuard and FencedSessions");
        }
        return FencedSessions.create(guards.get(), LockBeans.defaultBean(factories, rule))
                .bypassCache(settings.bypassesCache);
    }

    @Produces
    @Singleton
    UniCall.Fence fence(
            Instance<MutinyFencingGuard> guards,
            Instance<FencedSessions> sessions,
            Instance<Mutiny.SessionFactory> factories,
            Settings settings) {
        // An application's own FencedSessions may belong to any persistence unit.
        boolean canJoin = sessions.getHandle().getBean().getBeanClass() == SessionBeans.class;
        return new UniCall.Fence(
                guards.get(),
                sessions.get(),
                canJoin ? new CallersTransaction.Joiner(factories.get(), guards.get(), settings.bypassesCache) : null);
    }
}
