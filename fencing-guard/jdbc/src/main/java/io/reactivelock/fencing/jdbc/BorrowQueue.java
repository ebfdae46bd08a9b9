package io.reactivelock.fencing.jdbc;

import io.reactivelock.blocking.internal.WrappedBorrow;
import io.reactivelock.fencing.internal.call.PoolOverflow;
import io.reactivelock.fencing.jdbc.JdbcCalls.Call;
import io.reactivelock.sql.internal.Withdrawal;
import java.sql.Connection;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import reactor.core.publisher.Mono;

/**
 * The threads on which one guard waits in {@code getConnection}, and the requests that wait for such a thread. A call
 * that ends leaves this queue, which a hung database would otherwise fill without limit. Thread-safe. (G7)
 */
final class BorrowQueue {
    static final int THREADS = 16;

    /** The connections of those who have left the wait for the pool. */
    final PoolOverflow<Connection> overflow = new PoolOverflow<>(WrappedBorrow::mayBeOpen);

    private final ThreadPoolExecutor executor = new ThreadPoolExecutor(
            THREADS, THREADS, 10, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), JdbcCalls::thread);

    BorrowQueue() {
        executor.allowCoreThreadTimeOut(true);
    }

    /** Opens a connection unless the {@link Withdrawal} is sent before a thread is free. */
    <T> Mono<T> borrow(Call<T> open) {
        return Mono.deferContextual(context -> JdbcCalls.on(
                task -> {
                    executor.execute(task);
                    Withdrawal.listen(context, () -> executor.remove(task));
                },
                open));
    }

    /** Runs a call that closes its own connection, unless the subscriber cancels before a thread is free. */
    <T> Mono<T> run(Call<T> call) {
        return Mono.defer(() -> {
            Withdrawal withdrawal = new Withdrawal();
            return borrow(call).contextWrite(withdrawal::putInto).doOnCancel(withdrawal::send);
        });
    }
}
