package io.reactivelock.jdbc;

import io.reactivelock.sql.internal.RetryingExecutor;
import io.reactivelock.sql.internal.pools.SqlFirewall;
import java.sql.SQLException;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** The threads that block in the driver. They are the backend's own, because a busy application must delay no call. */
final class Threads {
    static final ThreadFactory FACTORY = task -> RetryingExecutor.newThread("reactive-lock-jdbc", task);

    private Threads() {}

    /** A call of the driver. */
    interface Blocking<T> {
        @Nullable
        T call() throws SQLException;
    }

    /**
     * Runs a call to its end, even after a cancel, and signals on the parallel scheduler. The thread is new, so it has no
     * thread-local value by which a {@code DataSource} could choose another database.
     */
    static <T> Mono<T> runAlone(Blocking<T> call) {
        return runAlone(work -> FACTORY.newThread(work).start(), call);
    }

    /** Signals an error at the process's limit of threads. A thrown one would stop the pool of sessions for good. */
    static <T> Mono<T> runAlone(Executor newThread, Blocking<T> call) {
        return Mono.create(sink -> {
            try {
                newThread.execute(() -> Schedulers.parallel().schedule(outcome(call, sink::success, sink::error)));
            } catch (OutOfMemoryError noThread) {
                sink.error(new JdbcFailure(new SQLException(noThread.getMessage(), noThread)));
            }
        });
    }

    /** Runs a call on this thread, and returns the signal of its result or its error. */
    static <T> Runnable outcome(Blocking<T> call, Consumer<@Nullable T> onResult, Consumer<Throwable> onError) {
        try {
            T result = call.call();
            return () -> onResult.accept(result);
        } catch (SQLException e) {
            return () -> onError.accept(new JdbcFailure(SqlFirewall.explained(e)));
        } catch (RuntimeException | LinkageError e) {
            return () -> onError.accept(e);
        }
    }
}
