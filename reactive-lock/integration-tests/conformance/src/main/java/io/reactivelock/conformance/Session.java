package io.reactivelock.conformance;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/**
 * The work of one call, in the style of its entry point.
 *
 * @param <R> an action of that style, such as a {@code Mono}
 */
public interface Session<R> {
    /** Runs the second action after the first has succeeded. */
    R then(R first, Supplier<R> second);

    R execute(String sql);

    /** Runs a query that returns one number. */
    R query(String sql, LongConsumer result);

    /** Waits for the future, and continues in the work's context. */
    R await(CompletableFuture<?> future);

    /** Makes a nested call. It joins the work's transaction if the entry point does that by default. */
    R call(Write nested);

    /** Starts a task that outlives the work. After the signal, it uses the work's connection, context or leases. */
    CompletableFuture<?> executeAfter(CompletableFuture<?> signal, String sql);

    /** Starts a task that outlives the work. After the signal, it makes a call with the work's context or leases. */
    CompletableFuture<?> callAfter(CompletableFuture<?> signal, Write later);

    boolean isInCallersContext();

    /** Takes the work's lock again, and runs the nested steps in the work's transaction. */
    default R reenter(Write nested) {
        return call(nested);
    }

    /** A driver for Hibernate loads an entity instead. */
    default R read(String account, LongConsumer balance) {
        return query("SELECT balance FROM account WHERE name = '" + account + "'", balance);
    }

    /** A driver for Hibernate changes an entity instead, and flushes. */
    default R store(String account, long balance) {
        return execute("UPDATE account SET balance = " + balance + " WHERE name = '" + account + "'");
    }

    default R proceed() {
        return await(CompletableFuture.completedFuture(null));
    }

    @SuppressWarnings("unchecked") // see Step.runIn
    default R run(List<Step> steps) {
        R all = proceed();
        for (Step step : steps) {
            all = then(all, () -> (R) step.runIn(this));
        }
        return all;
    }
}
