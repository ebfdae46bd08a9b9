package io.reactivelock.quarkus.internal;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.quarkus.hibernate.orm.runtime.JPAConfig;
import io.reactivelock.blocking.internal.hibernate.Hold;
import io.reactivelock.blocking.internal.hibernate.OverwriteCheck;
import io.reactivelock.fencing.mutiny.FencedSessions;
import io.reactivelock.mutiny.internal.SessionState;
import jakarta.annotation.Priority;
import jakarta.enterprise.event.Observes;
import jakarta.enterprise.event.Startup;
import jakarta.enterprise.inject.Instance;
import jakarta.inject.Singleton;
import jakarta.interceptor.Interceptor;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.event.service.spi.EventListenerRegistry;
import org.hibernate.event.spi.EventSource;
import org.hibernate.event.spi.EventType;
import org.hibernate.event.spi.MergeContext;
import org.hibernate.event.spi.MergeEvent;
import org.hibernate.event.spi.MergeEventListener;
import org.hibernate.reactive.event.ReactiveMergeEventListener;
import org.hibernate.reactive.session.ReactiveSession;
import org.jspecify.annotations.Nullable;

/** Applies {@link OverwriteCheck} to the merges in the guarded transactions of Hibernate Reactive. */
@Singleton
class ReactiveMergeCheck {
    void register(
            @Observes @Priority(Interceptor.Priority.LIBRARY_BEFORE) Startup event,
            Instance<JPAConfig> hibernate,
            LockUsage usage) {
        if (!usage.hasFencedMethod(true) && !usage.injects(FencedSessions.class)) {
            return;
        }
        for (SessionFactoryImplementor unit : PersistenceUnits.all(hibernate)) {
            if (PersistenceUnits.isReactive(unit)) {
                OverwriteCheck check = new OverwriteCheck(unit, ReactiveMergeCheck::holds);
                EventListenerRegistry listeners = unit.getEventEngine().getListenerRegistry();
                listeners.prependListeners(EventType.MERGE, new Before(check));
                listeners.appendListeners(EventType.MERGE, new After(check));
            }
        }
    }

    private static List<Hold> holds(@Nullable EventSource session) {
        return session != null && session.getProperties().get(SessionState.GRANT) instanceof List<?> grant
                ? List.of(new Hold((String) grant.get(0), grant))
                : List.of();
    }

    /** Hibernate's registry needs the blocking interface, whose methods a reactive session never calls. */
    private interface Listener extends ReactiveMergeEventListener, MergeEventListener {
        @Override
        default void onMerge(MergeEvent event) {
            throw new UnsupportedOperationException("a reactive session cannot block");
        }

        @Override
        default void onMerge(MergeEvent event, MergeContext cascade) {
            onMerge(event);
        }
    }

    @SuppressWarnings("serial") // a listener is never serialised
    private record Before(OverwriteCheck check) implements Listener {
        @Override
        public CompletionStage<Void> reactiveOnMerge(MergeEvent event, MergeContext cascade) {
            return cascade.containsKey(event.getOriginal()) ? completedStage(null) : reactiveOnMerge(event);
        }

        @Override
        public CompletionStage<Void> reactiveOnMerge(MergeEvent event) {
            return check.beforeMerge(event)
                    .map(comparison -> compare(comparison, (ReactiveSession) event.getSession()))
                    .orElseGet(() -> completedStage(null));
        }

        private static CompletionStage<Void> compare(OverwriteCheck.Comparison comparison, ReactiveSession session) {
            CompletionStage<?> row = comparison.<CompletionStage<?>>load(session::reactiveGet);
            return row.thenCompose(managed -> {
                CompletionStage<?> fetched = completedStage(true);
                for (PersistentCollection<?> collection : comparison.collectionsOf(managed)) {
                    fetched = fetched.thenCompose(previous -> session.reactiveFetch(collection, false));
                }
                return fetched.thenRun(() -> comparison.verify(managed));
            });
        }
    }

    @SuppressWarnings("serial") // a listener is never serialised
    private record After(OverwriteCheck check) implements Listener {
        @Override
        public CompletionStage<Void> reactiveOnMerge(MergeEvent event, MergeContext cascade) {
            return reactiveOnMerge(event);
        }

        @Override
        public CompletionStage<Void> reactiveOnMerge(MergeEvent event) {
            check.afterMerge(event);
            return completedStage(null);
        }
    }
}
