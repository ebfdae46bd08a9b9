package io.reactivelock.fencing.jdbc;

import io.reactivelock.blocking.internal.BlockingCalls;
import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.fencing.FencingException;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.sql.internal.RetryingExecutor;
import java.sql.SQLException;
import java.sql.SQLNonTransientException;
import java.sql.SQLTransientException;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import reactor.core.Exceptions;
import reactor.core.publisher.Mono;

/** Converts between blocking JDBC calls, which throw {@link SQLException}, and the guard's {@link Mono}s. */
final class JdbcCalls {
    private static final AtomicInteger NUMBERS = new AtomicInteger();

    /**
     * Runs the blocking background work of all JDBC guards, such as cancel requests, evictions, and the guard's SQL
     * unless {@link StatementQueue} runs it on the caller. A shared, bounded scheduler could queue a commit behind the
     * task that waits for it.
     */
    static final Executor EXECUTOR = RetryingExecutor.cached(JdbcCalls::thread, 60);

    private JdbcCalls() {}

    /** A blocking JDBC call. */
    @FunctionalInterface
    interface Call<T extends @Nullable Object> {
        T run() throws SQLException;
    }

    /** An application's call of a JDBC method, which a proxy has intercepted and can pass on to the driver. */
    @FunctionalInterface
    interface Invocation extends Call<@Nullable Object>, ThreadLeases.Call<@Nullable Object, SQLException> {
        @Override
        @SuppressWarnings("NullAway") // it ignores the nullable type arguments of the supertypes
        @Nullable
        Object run() throws SQLException;
    }

    /** A blocking JDBC call without a result. */
    @FunctionalInterface
    interface Step {
        void run() throws SQLException;
    }

    /** Adapts a step to a call that returns true. */
    static Call<Boolean> asCall(Step step) {
        return () -> {
            step.run();
            return true;
        };
    }

    static Thread thread(Runnable work) {
        return RetryingExecutor.newThread("fencing-guard-jdbc-" + NUMBERS.incrementAndGet(), work);
    }

    /** Runs a call on the executor for each subscription. Cancelling the subscription does not stop it. */
    static <T> Mono<T> on(Executor executor, Call<T> call) {
        return Mono.create(sink -> executor.execute(() -> {
            T value;
            try {
                value = call.run();
            } catch (Throwable e) {
                sink.error(e);
                return;
            }
            sink.success(value);
        }));
    }

    /**
     * Blocks uninterruptibly for a result, which is empty if the {@code Mono} is, and rethrows an {@link SQLException}
     * unwrapped.
     */
    static <T> Optional<T> await(Mono<T> call) throws SQLException {
        try {
            return BlockingCalls.awaitUninterruptibly(call);
        } catch (RuntimeException e) {
            if (Exceptions.unwrap(e) instanceof SQLException driverError) {
                throw driverError;
            }
            throw e;
        }
    }

    /**
     * Wraps an error of the guard, because frameworks expect only an {@link SQLException} from a JDBC method. SQLSTATE
     * 08007 means an unknown outcome, and 40000 a transient failure that had no effect. FG000 (a permanent failure) and
     * FG001 (a stale token) are the guard's own codes.
     */
    static SQLException toSqlException(FencingException error) {
        if (error instanceof FencingGuardException failure) {
            return switch (failure.kind()) {
                case UNKNOWN -> new SQLException(error.getMessage(), "08007", error);
                case TRANSIENT -> new SQLTransientException(error.getMessage(), "40000", error);
                case PERMANENT -> new SQLNonTransientException(error.getMessage(), "FG000", error);
            };
        }
        return new SQLNonTransientException(error.getMessage(), "FG001", error);
    }
}
