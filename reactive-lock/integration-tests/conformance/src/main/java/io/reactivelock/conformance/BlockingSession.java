package io.reactivelock.conformance;

import io.reactivelock.blocking.HeldLock;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/** The work of the entry points that use JDBC. */
public class BlockingSession implements Session<Runnable> {
    private final Connections connections;
    private final Thread caller;
    private final Consumer<Write> calls;

    /** Runs an action on the connection of the thread's transaction, or else on a new one. */
    @FunctionalInterface
    public interface Connections {
        void use(Action action) throws SQLException;
    }

    @FunctionalInterface
    public interface Action {
        void run(Connection connection) throws SQLException;
    }

    /**
     * Creates the session inside the work.
     *
     * @param caller the thread that has made the call
     * @param calls makes a nested call
     */
    public BlockingSession(Connections connections, Thread caller, Consumer<Write> calls) {
        this.connections = connections;
        this.caller = caller;
        this.calls = calls;
    }

    @Override
    public Runnable then(Runnable first, Supplier<Runnable> second) {
        return () -> {
            first.run();
            second.get().run();
        };
    }

    @Override
    public Runnable execute(String sql) {
        return query(sql, _ -> {});
    }

    @Override
    public Runnable query(String sql, LongConsumer result) {
        return () -> {
            try {
                connections.use(connection -> Database.execute(connection, sql).forEach(result::accept));
            } catch (SQLException e) {
                throw new IllegalStateException(e);
            }
        };
    }

    @Override
    public Runnable await(CompletableFuture<?> future) {
        return () -> {
            try {
                future.get();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IllegalStateException(e);
            } catch (ExecutionException e) {
                throw e.getCause() instanceof RuntimeException error ? error : new IllegalStateException(e);
            }
        };
    }

    @Override
    public Runnable call(Write nested) {
        return () -> calls.accept(nested);
    }

    @Override
    public CompletableFuture<?> callAfter(CompletableFuture<?> signal, Write later) {
        return Call.onThread(HeldLock.carrying(then(await(signal), () -> call(later))))
                .result();
    }

    @Override
    public CompletableFuture<?> executeAfter(CompletableFuture<?> signal, String sql) {
        return Call.onThread(HeldLock.carrying(then(await(signal), () -> execute(sql))))
                .result();
    }

    @Override
    public boolean isInCallersContext() {
        return Thread.currentThread().equals(caller);
    }
}
