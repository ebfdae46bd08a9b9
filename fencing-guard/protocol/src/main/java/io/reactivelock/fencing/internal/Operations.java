package io.reactivelock.fencing.internal;

import java.time.Duration;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** The ids of operations that run once, in one kind of database. Invalid arguments throw. */
interface Operations {
    /** Returns the operations of a consumer, by their id. Each waits up to {@code maxWait} for a running attempt. */
    Function<String, Operation> of(String consumer, Duration maxWait);

    /** Deletes up to {@code most} old ids of a consumer, or of all consumers for null, and emits their number. */
    Mono<Long> forget(@Nullable String consumer, Duration age, int most);

    /** Tells whether {@link Operation#begin} failed only because another waiting attempt came first. */
    boolean isOvertaken(Throwable error);

    /**
     * The statements of one id, for the transaction of its work.
     *
     * @param what the description of the operation, for error messages
     * @param begin stores the id unless it is stored, after a wait for a running attempt
     */
    record Operation(String what, Function<Link<?>, Mono<Start>> begin, Memory memory) {}

    /** Stores the result of an operation, or fails. */
    @FunctionalInterface
    interface Memory {
        Mono<?> store(Link<?> link, String result, int maxResult);
    }

    /**
     * The state in which a call finds its operation.
     *
     * @param isFirst whether the operation still has to run
     * @param result the stored result of an operation that is already done
     */
    record Start(boolean isFirst, @Nullable String result) {}
}
