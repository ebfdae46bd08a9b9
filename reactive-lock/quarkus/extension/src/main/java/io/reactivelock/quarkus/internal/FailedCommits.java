package io.reactivelock.quarkus.internal;

import io.reactivelock.LeaseLostException;
import io.reactivelock.fencing.FencingException;
import jakarta.annotation.Priority;
import jakarta.interceptor.AroundInvoke;
import jakarta.interceptor.Interceptor;
import jakarta.interceptor.InvocationContext;
import jakarta.transaction.HeuristicMixedException;
import jakarta.transaction.HeuristicRollbackException;
import jakarta.transaction.RollbackException;
import jakarta.transaction.Transactional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Gives the caller of a {@code @Transactional} method the reason if a lock inside it has failed the commit. JTA would
 * hide that in a checked exception, which neither a retry nor the mapping to an HTTP status recognises.
 */
abstract class FailedCommits {
    /** Bounds the search, because exceptions can refer to each other. */
    private static final int MAX_DEPTH = 8;

    @Interceptor
    @Transactional
    @Priority(LockedInterceptor.PRIORITY + 1)
    static class Required extends FailedCommits {}

    @Interceptor
    @Transactional(Transactional.TxType.REQUIRES_NEW)
    @Priority(LockedInterceptor.PRIORITY + 1)
    static class RequiresNew extends FailedCommits {}

    @AroundInvoke
    @Nullable
    Object explain(InvocationContext call) throws Exception {
        try {
            return call.proceed();
        } catch (RollbackException | HeuristicMixedException | HeuristicRollbackException failure) {
            throw reasons(failure, MAX_DEPTH).findFirst().orElse(failure);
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
