package io.reactivelock.spring.locked;

import io.reactivelock.LockTimeoutException;
import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.spring.internal.OptionalClasses;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.test.context.transaction.TestTransaction;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.transaction.NoTransactionException;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.ResourceHolder;
import org.springframework.transaction.support.ResourceTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Judges the transaction that a thread has when it calls a blocking locked method. Loaded only with spring-tx.
 *
 * <pre>
 * the thread's transaction                          the call
 * ------------------------------------------------  -------------------------------------------------------
 * none, or it began under this lock                 runs
 * has committed or rolled back, as in a listener    runs apart from it, so that its own transaction is new
 * is not the one that the method will use           runs, and the method ends its own before the release
 * belongs to a test, which rolls it back            runs in it, with a check in the place of the fence
 * any other                                         is refused by the client
 * </pre>
 */
final class BlockingTransactionPolicy {
    private static final boolean HAS_TESTS =
            OptionalClasses.has("org.springframework.test.context.transaction.TestTransaction");

    /** Set from the start of a call that may lock inside a transaction until its method begins. */
    private static final ThreadLocal<@Nullable Runnable> ADMITTED = new ThreadLocal<>();

    private final BeanFactory beans;
    private final PoolStarvationDiagnostics waiters = new PoolStarvationDiagnostics();

    BlockingTransactionPolicy(BeanFactory beans) {
        this.beans = beans;
    }

    /** Runs a call with its locks. */
    Optional<Object> around(ProxyMethodInvocation call, ThreadLeases.Call<Optional<Object>, Throwable> locked)
            throws Throwable {
        if (TransactionSynchronizationManager.isActualTransactionActive() && TransactionEvents.hasEnded()) {
            return apartFromEnded(() -> admitted(locked));
        }
        if (TransactionSynchronizationManager.isActualTransactionActive() && hasOwnTransaction(call)) {
            return admitted(locked);
        }
        try {
            return locked.run();
        } catch (CannotCreateTransactionException | LockTimeoutException e) {
            throw waiters.explain(e);
        }
    }

    private boolean hasOwnTransaction(ProxyMethodInvocation call) {
        return OwnTransaction.of(call)
                .filter(own -> own.suspends()
                        || (own.begins()
                                && own.manager(beans) instanceof ResourceTransactionManager manager
                                && !TransactionSynchronizationManager.hasResource(manager.getResourceFactory())))
                .isPresent();
    }

    private Optional<Object> admitted(ThreadLeases.Call<Optional<Object>, Throwable> locked) throws Throwable {
        ADMITTED.set(waiters.enter());
        try {
            return locked.run();
        } catch (CannotCreateTransactionException | LockTimeoutException e) {
            throw waiters.explain(e);
        } finally {
            endAdmission();
        }
    }

    /** Notes that a call has its locks. The locks that its method takes are judged by themselves. */
    static void endAdmission() {
        Runnable leave = ADMITTED.get();
        if (leave != null) {
            ADMITTED.remove();
            leave.run();
        }
    }

    static boolean isAdmitted() {
        return ADMITTED.get() != null;
    }

    /** Spring keeps an ended transaction bound during its callbacks. A method would join it, and nothing would commit. */
    private static Optional<Object> apartFromEnded(ThreadLeases.Call<Optional<Object>, Throwable> locked)
            throws Throwable {
        Map<Object, Object> holders = new HashMap<>(TransactionSynchronizationManager.getResourceMap());
        holders.values().removeIf(resource -> !(resource instanceof ResourceHolder));
        List<TransactionSynchronization> callbacks = TransactionSynchronizationManager.isSynchronizationActive()
                ? TransactionSynchronizationManager.getSynchronizations()
                : null;
        String name = TransactionSynchronizationManager.getCurrentTransactionName();
        boolean isReadOnly = TransactionSynchronizationManager.isCurrentTransactionReadOnly();
        Integer isolation = TransactionSynchronizationManager.getCurrentTransactionIsolationLevel();
        holders.keySet().forEach(TransactionSynchronizationManager::unbindResourceIfPossible);
        TransactionSynchronizationManager.clear();
        try {
            return locked.run();
        } finally {
            holders.forEach(TransactionSynchronizationManager::bindResource);
            if (callbacks != null) {
                TransactionSynchronizationManager.initSynchronization();
                callbacks.forEach(TransactionSynchronizationManager::registerSynchronization);
            }
            TransactionSynchronizationManager.setCurrentTransactionName(name);
            TransactionSynchronizationManager.setCurrentTransactionReadOnly(isReadOnly);
            TransactionSynchronizationManager.setCurrentTransactionIsolationLevel(isolation);
            TransactionSynchronizationManager.setActualTransactionActive(true);
        }
    }

    /**
     * Tells whether only a test has opened the thread's transaction. If the application's own method has joined it, the lock
     * would be refused in production, and the test must show that.
     */
    static boolean isOfTest() {
        return HAS_TESTS && TransactionSynchronizationManager.isActualTransactionActive() && Tests.isAlone();
    }

    /** A class of its own, so that the JVM loads it only with spring-test. */
    private static final class Tests {
        static boolean isAlone() {
            if (!TestTransaction.isActive()) {
                return false;
            }
            try {
                return !TransactionAspectSupport.currentTransactionStatus().hasTransaction();
            } catch (NoTransactionException noMethod) {
                return true;
            }
        }
    }
}
