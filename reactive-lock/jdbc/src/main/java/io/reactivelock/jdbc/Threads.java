package io.reactivelock.jdbc;

import io.reactivelock.sql.internal.pools.SqlFirewall;
import java.sql.SQLException;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** The threads that block in the driver. They are not shared, because a busy application must not delay a renewal. */
final class Threads {
    private static final int IDLE_SECONDS = 10;

    private Threads() {}

    /** A call of the driver. */
    interface Blocking<T> {
        @Nullable
        T call() throws SQLException;
    }

    /** Returns an executor that runs its tasks in order. It needs no shutdown, because its idle thread ends. */
    static Executor serial() {
        return new ThreadPoolExecutor(0, 1, IDLE_SECONDS, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), work -> {
            Thread thread = new Thread(null, work, "reactive-lock-jdbc", 0, false);
            thread.setDaemon(true);
            return thread;
        });
    }

    /** Runs a call to its end, even after a cancel. Signals on another thread, so no subscriber delays the next call. */
    static <T> Mono<T> run(Executor executor, Blocking<T> call) {
        return Mono.create(sink -> executor.execute(() -> {
            Runnable signal;
            try {
                T result = call.call();
                signal = () -> sink.success(result);
            } catch (SQLException e) {
                signal = () -> sink.error(new JdbcFailure(SqlFirewall.explained(e)));
            } catch (RuntimeException | LinkageError e) {
                signal = () -> sink.error(e);
            }
            Schedulers.parallel().schedule(signal);
        }));
    }
}
