package io.reactivelock.fencing.jdbc;

import io.reactivelock.fencing.internal.Waits;
import io.reactivelock.fencing.jdbc.JdbcCalls.Call;
import java.io.InputStream;
import java.io.Reader;
import java.lang.management.ManagementFactory;
import java.sql.Blob;
import java.sql.Clob;
import java.sql.SQLException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * The application's thread inside the driver, as the watch sees it. The calls of one connection take turns.
 *
 * <p>JDBC does not show whether bytes move. A thread that gets or sends some uses the processor, though, and a thread on
 * a dead connection uses none. A virtual thread has no such counter, so its long transfers are never suspected.
 */
final class ThreadWait implements Waits.Wait {

    /** The length from which a value can take seconds on a slow link. */
    private static final int LONG_VALUE = 256 * 1024;

    private volatile @Nullable Thread thread;
    private volatile boolean isAside;
    private volatile boolean hasStream;
    private volatile boolean hasLongValue;

    // Changed only in the connection's turn
    private @Nullable Waits begun;

    /** Runs a call of the driver, which {@link #watch} can put under the watch until its end. */
    <T extends @Nullable Object> T during(Call<T> call) throws SQLException {
        if (thread != null) {
            return call.run();
        }
        thread = Thread.currentThread();
        try {
            return call.run();
        } finally {
            thread = null;
            if (begun != null) {
                begun.end(this);
                begun = null;
            }
        }
    }

    void watch(Waits waits) {
        if (begun == null && thread != null) {
            begun = waits;
            waits.begin(this);
        }
    }

    /** Waits for a step of the guard. That step reports its own waits, and may use another connection. */
    <T> Optional<T> await(Mono<T> step) throws SQLException {
        isAside = true;
        try {
            return JdbcCalls.await(step);
        } finally {
            isAside = false;
        }
    }

    /** Notes a text or a parameter that the connection will send. */
    void sends(@Nullable Object value) {
        if (value instanceof InputStream || value instanceof Reader || value instanceof Blob || value instanceof Clob) {
            hasStream = true;
        } else if ((value instanceof byte[] bytes && bytes.length > LONG_VALUE)
                || (value instanceof String text && text.length() > LONG_VALUE)) {
            hasLongValue = true;
        }
    }

    /** Notes that the application can send through an object of the driver. */
    void sendsUnseen() {
        hasLongValue = true;
    }

    /** A platform thread that waits for a socket counts as runnable, and one that waits for a lock does not. */
    @Override
    public boolean needsServer() {
        Thread inDriver = thread;
        return inDriver != null && !isAside && (!showsProgress() || inDriver.getState() == Thread.State.RUNNABLE);
    }

    @Override
    public long progress() {
        Thread inDriver = thread;
        try {
            return inDriver == null ? 0 : ManagementFactory.getThreadMXBean().getThreadCpuTime(inDriver.getId());
        } catch (UnsupportedOperationException | LinkageError unmeasured) {
            return -1;
        }
    }

    @Override
    public boolean showsProgress() {
        return progress() >= 0;
    }

    @Override
    public boolean mayBeSending() {
        return hasStream || (hasLongValue && !showsProgress());
    }
}
