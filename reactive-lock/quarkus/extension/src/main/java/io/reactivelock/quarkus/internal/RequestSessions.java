package io.reactivelock.quarkus.internal;

import io.quarkus.arc.Arc;
import io.reactivelock.FencingToken;
import io.reactivelock.blocking.internal.BoundLease;
import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.blocking.internal.hibernate.EntityChecks;
import jakarta.annotation.Priority;
import jakarta.enterprise.context.RequestScoped;
import jakarta.inject.Inject;
import jakarta.inject.Singleton;
import jakarta.interceptor.AroundInvoke;
import jakarta.interceptor.Interceptor;
import jakarta.interceptor.InterceptorBinding;
import jakarta.interceptor.InvocationContext;
import jakarta.transaction.Status;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import org.hibernate.SharedSessionContract;
import org.hibernate.engine.spi.SessionImplementor;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the sessions that serve a request's reads outside a transaction from returning outdated rows under a lock. Their
 * entities are marked once a locked method holds its locks, and otherwise at the first read under a new lease.
 */
@Singleton
record RequestSessions(Opened opened, TransactionSessions transactions, Settings settings)
        implements BlockingCall.Preparation {
    /** Marks a method that returns a session of the current request. */
    @InterceptorBinding
    @Retention(RetentionPolicy.RUNTIME)
    public @interface Lookup {}

    /** Precedes each call of an injected session outside a transaction. */
    @Interceptor
    @Lookup
    @Priority(Interceptor.Priority.LIBRARY_BEFORE)
    static class Interception {
        private final RequestSessions sessions;

        @Inject
        Interception(RequestSessions sessions) {
            this.sessions = sessions;
        }

        @AroundInvoke
        Object prepare(InvocationContext lookup) throws Exception {
            SharedSessionContract session = (SharedSessionContract) lookup.proceed();
            State state = sessions.opened.stateOf(session);
            state.user = Thread.currentThread();
            state.prepare(sessions.settings.bypassesCache, null);
            return session;
        }
    }

    @RequestScoped
    static class Opened {
        private final Map<SharedSessionContract, State> states = new ConcurrentHashMap<>();

        Collection<State> all() {
            return states.values();
        }

        State stateOf(SharedSessionContract session) {
            return states.computeIfAbsent(session, State::new);
        }
    }

    /** Like its session, it is used by one thread at a time. */
    static final class State {
        private final SharedSessionContract session;
        private List<FencingToken> refreshedUnder = List.of();
        private @Nullable Runnable restoreCaches;

        /** The thread that has last used the session. */
        private volatile @Nullable Thread user;

        State(SharedSessionContract session) {
            this.session = session;
        }

        void prepare(boolean bypassesCache, @Nullable Object arguments) {
            List<BoundLease> held = ThreadLeases.all();
            if (held.isEmpty()) {
                if (restoreCaches != null) {
                    restoreCaches.run();
                    restoreCaches = null;
                }
                return;
            }
            if (bypassesCache && restoreCaches == null) {
                restoreCaches = TransactionSessions.bypassCaches(session);
            }
            List<FencingToken> tokens =
                    held.stream().map(bound -> bound.lease().token()).toList();
            if (!refreshedUnder.containsAll(tokens) && session instanceof SessionImplementor stateful) {
                List<FencingToken> before = refreshedUnder;
                refreshedUnder = tokens; // an entity's callback may use the session during the refresh
                try {
                    EntityChecks.of(stateful.getFactory(), UnaryOperator.identity())
                            .mark(stateful, held.getLast().lease().name(), arguments, false);
                } catch (RuntimeException e) {
                    refreshedUnder = before;
                    throw e;
                }
            }
        }
    }

    /**
     * Leaves the request's sessions alone inside a transaction, which they would join. Also skips the sessions of other
     * threads, because parallel tasks can share a request.
     */
    @Override
    public void onLocksAcquired(Object arguments, boolean isNewInTransaction) {
        if (isNewInTransaction) {
            transactions.onNewLock(arguments);
        } else if (isInRequest() && transactions.getTransactionStatus() == Status.STATUS_NO_TRANSACTION) {
            opened.all().stream()
                    .filter(state -> state.user == Thread.currentThread())
                    .forEach(state -> state.prepare(settings.bypassesCache, arguments));
        }
    }

    /** Returns the stateful sessions of the current request. */
    List<SessionImplementor> open() {
        List<SessionImplementor> sessions = new ArrayList<>();
        if (isInRequest()) {
            for (State state : opened.all()) {
                if (state.session instanceof SessionImplementor stateful) {
                    sessions.add(stateful);
                }
            }
        }
        return sessions;
    }

    private static boolean isInRequest() {
        return Arc.container().requestContext().isActive();
    }
}
