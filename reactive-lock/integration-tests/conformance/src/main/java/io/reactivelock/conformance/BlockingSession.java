package io.reactivelock.conformance;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/** The work of the entry points that use JDBC. */
public class BlockingSession implements Session<Runnable> {
    private final Connection connection;
    private final Thread caller;
    private final Consumer<Write> calls;

    /**
     * Creates the session inside the work.
     *
     * @param caller the thread that has made the call
     * @param calls makes a nested call
     */
    public BlockingSession(Connection connection, Thread caller, Consumer<Write> calls) {
        this.connection = connection;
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
        return query(sql, unused -> {});
    }

    @Override
    public Runnable query(String sql, LongConsumer result) {
        return () -> {
            try (Statement statement = connection.createStatement()) {
                if (statement.execute(sql)) {
                    ResultSet rows = statement.getResultSet();
                    rows.next();
                    result.accept(rows.getLong(1));
                }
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
    public CompletableFuture<?> executeFromOutside(String sql) {
        return Call.onThread(execute(sql)).result();
    }

    @Override
    public boolean isInCallersContext() {
        return Thread.currentThread().equals(caller);
    }
}
