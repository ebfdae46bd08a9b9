package io.reactivelock.quarkus.internal;

import io.reactivelock.LeaseLostException;
import io.reactivelock.blocking.internal.BoundLease;
import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.fencing.FencingException;
import jakarta.annotation.Priority;
import jakarta.inject.Inject;
import jakarta.interceptor.AroundInvoke;
import jakarta.interceptor.Interceptor;
import jakarta.interceptor.InvocationContext;
import jakarta.transaction.HeuristicMixedException;
import jakarta.transaction.HeuristicRollbackException;
import jakarta.transaction.RollbackException;
import jakarta.transaction.Status;
import jakarta.transaction.TransactionSynchronizationRegistry;
import jakarta.transaction.Transactional;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Ends a {@code @Transactional} method in which locks were taken. Its caller gets the reason if a lock has failed the
 * commit. JTA would hide that in a checked exception, which neither a retry nor the mapping to an HTTP status recognises.
 * If the transaction goes on until a {@code CompletionStage} completes, its leases leave the thread, which may be pooled.
 */
abstract class TransactionalMethods {
    /** Bounds the search, because exceptions can refer to each other. */
    private static final int MAX_DEPTH = 8;

    @Inject
    TransactionSynchronizationRegistry transactions;

    @Interceptor
    @Transactional
    @Priority(LockedInterceptor.PRIORITY + 1)
    static class Required extends TransactionalMethods {}

    @Interceptor
    @Transactional(Transactional.TxType.REQUIRES_NEW)
    @Priority(LockedInterceptor.PRIORITY + 1)
    static class RequiresNew extends TransactionalMethods {}

    @AroundInvoke
    @Nullable
    Object end(InvocationContext call) throws Exception {
        List<BoundLease> earlier = ThreadLeases.all();
        try {
            return call.proceed();
        } catch (RollbackException | HeuristicMixedException | HeuristicRollbackException failure) {
            throw reasons(failure, MAX_DEPTH).findFirst().orElse(failure);
        } finally {
            if (ThreadLeases.all().size() > earlier.size()
                    && transactions.getTransactionStatus() == Status.STATUS_NO_TRANSACTION) {
                ThreadLeases.leaveTransaction(earlier);
            }
        }
    }

    private static Stream<Exception> reasons(Throwable failure, int depth) {
        if (failure instanceof FencingException || failure instanceof LeaseLostException) {
            return Stream.of((Exception) failure);
        }
        return depth == 0
                ? Stream.empty()
                : Stream.concat(Stream.ofNullable(failure.getCause()), Stream.of(failure.getSuppressed()))
                        .flatMap(inner -> reasons(inner, depth - 1));
    }
}
