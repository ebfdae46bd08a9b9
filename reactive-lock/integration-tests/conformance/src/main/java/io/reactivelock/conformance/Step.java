package io.reactivelock.conformance;

import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** One action of a call's work. */
@FunctionalInterface
public interface Step {
    /** Returns the result of one of the session's methods, so that it has the type that the session composes. */
    Object runIn(Session<?> session);

    static Step execute(String sql) {
        return session -> session.execute(sql);
    }

    static Step call(Write nested) {
        return session -> session.call(nested);
    }

    /** Takes the work's own lock again. */
    static Step reenter(Write nested) {
        return session -> session.reenter(nested);
    }

    static Step fail(RuntimeException error) {
        return session -> session.await(CompletableFuture.failedFuture(error));
    }

    /** Runs an action on the work's thread. */
    static Step observe(Consumer<Session<?>> action) {
        return session -> {
            action.accept(session);
            return session.proceed();
        };
    }
}
