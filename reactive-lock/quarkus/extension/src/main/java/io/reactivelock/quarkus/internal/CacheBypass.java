package io.reactivelock.quarkus.internal;

import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.blocking.internal.hibernate.CacheModes;
import jakarta.annotation.Priority;
import jakarta.inject.Inject;
import jakarta.interceptor.AroundInvoke;
import jakarta.interceptor.Interceptor;
import jakarta.interceptor.InterceptorBinding;
import jakarta.interceptor.InvocationContext;
import jakarta.transaction.Status;
import jakarta.transaction.TransactionSynchronizationRegistry;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import org.hibernate.CacheMode;
import org.hibernate.Session;
import org.hibernate.SharedSessionContract;

/**
 * Keeps a transaction under a lock from reading Hibernate ORM's second-level and query caches. Each instance has its
 * own, so a valid holder could read an outdated copy and overwrite another instance's update.
 *
 * <p>It intercepts Quarkus's lookup of the current session, which precedes each call of an injected session. It thus
 * covers every persistence unit, and opens no session that the application does not use. A session ends with its
 * transaction, so nothing needs to be restored.
 */
@Interceptor
@CacheBypass.Lookup
@Priority(Interceptor.Priority.LIBRARY_BEFORE)
class CacheBypass {
    private final TransactionSynchronizationRegistry transactions;
    private final Settings settings;

    /** Marks a method that returns the session of the current transaction. */
    @InterceptorBinding
    @Retention(RetentionPolicy.RUNTIME)
    public @interface Lookup {}

    /** The key of the transaction resource that marks a session as changed. */
    private record Changed(Object session) {}

    @Inject
    CacheBypass(TransactionSynchronizationRegistry transactions, Settings settings) {
        this.transactions = transactions;
        this.settings = settings;
    }

    @AroundInvoke
    Object bypass(InvocationContext lookup) throws Exception {
        Object found = lookup.proceed();
        if (settings.bypassesCache
                && !ThreadLeases.all().isEmpty()
                && transactions.getTransactionStatus() == Status.STATUS_ACTIVE
                && transactions.getResource(new Changed(found)) == null) {
            apply((SharedSessionContract) found);
            transactions.putResource(new Changed(found), true);
        }
        return found;
    }

    /** Returns the task that restores the session's settings. */
    static Runnable apply(SharedSessionContract session) {
        if (session instanceof Session stateful) {
            return CacheModes.bypass(stateful);
        }
        CacheMode mode = session.getCacheMode();
        session.setCacheMode(CacheMode.PUT);
        return () -> session.setCacheMode(mode);
    }
}
