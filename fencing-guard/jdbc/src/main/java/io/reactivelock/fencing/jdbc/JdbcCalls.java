package io.reactivelock.fencing.jdbc;

import io.reactivelock.blocking.internal.BlockingCalls;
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

/** The two ways between JDBC, which blocks and throws, and the protocol, which does neither. */
final class JdbcCalls {
    private static final AtomicInteger NUMBERS = new AtomicInteger();

    /**
     * Runs the guard's statements for callers that must not block, and its cancels. A connection needs one thread
     * at a time. A shared scheduler could queue a commit behind the job that waits for it.
     */
    static final Executor THREADS = RetryingExecutor.cached(JdbcCalls::thread, 60);

    private JdbcCalls() {}

    /** A call of a driver. */
    @FunctionalInterface
    interface Call<T extends @Nullable Object> {
        T run() throws SQLException;
    }

    /** A call of a driver without a result. */
    @FunctionalInterface
    interface Step {
        void run() throws SQLException;
    }

    static Thread thread(Runnable work) {
        return RetryingExecutor.newThread("fencing-guard-jdbc-" + NUMBERS.incrementAndGet(), work);
    }

    /** Runs a call for each subscription. A cancel does not stop it. */
    static <T> Mono<T> on(Executor threads, Call<T> call) {
        return Mono.create(sink -> threads.execute(() -> {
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

    /** Waits for a call, and throws a driver's error as it is. */
    static <T> Optional<T> await(Mono<T> call) throws SQLException {
        try {
            return BlockingCalls.awaitUninterruptibly(call);
        } catch (RuntimeException e) {
            if (Exceptions.unwrap(e) instanceof SQLException ofDriver) {
                throw ofDriver;
            }
            throw e;
        }
    }

    /** Returns the only kind of exception that frameworks expect from a JDBC method. */
    static SQLException asSql(FencingException error) {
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
