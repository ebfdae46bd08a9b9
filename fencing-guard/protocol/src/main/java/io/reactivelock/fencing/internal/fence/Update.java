package io.reactivelock.fencing.internal.fence;

import io.reactivelock.fencing.internal.call.MonitoredSession;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * A user's single statement whose parameters are not bound yet. The token check is normally part of its SQL, but on
 * MySQL the guard can fall back to running the unchanged statement in a guarded transaction. {@code SqlGuard} returns
 * it for the guard's {@code update} method, and the driver's guard collects the values and calls {@code run}.
 * Immutable.
 *
 * @param parameters the number of the user's parameters, or {@link #UNCOUNTED}
 * @param isNumbered whether the parameters have the names $1, $2 and so on
 * @param run emits the number of rows written
 * @param inTransaction does the same in a guarded transaction, which has checked the token
 */
public record Update(
        int parameters,
        boolean isNumbered,
        Function<Values, Mono<Long>> run,
        BiFunction<MonitoredSession<?>, Values, Mono<Long>> inTransaction) {
    /** The parameter count of a statement that runs unchanged. The driver and the server check its parameters. */
    public static final int UNCOUNTED = -1;

    public Update withRun(Function<Values, Mono<Long>> other) {
        return new Update(parameters, isNumbered, other, inTransaction);
    }

    /**
     * The user's parameter values: recorded bind calls on R2DBC, and plain values on Vert.x.
     *
     * @param list one value for each parameter
     * @param isRepeatable whether the driver can send the values twice
     */
    public record Values(List<? extends @Nullable Object> list, boolean isRepeatable) {}
}
