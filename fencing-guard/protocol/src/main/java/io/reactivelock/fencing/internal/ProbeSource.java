package io.reactivelock.fencing.internal;

import io.reactivelock.fencing.postgresql.FenceErrors;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * A driver's way to a second connection, and its reading of errors. This is all that the watch needs of a pool.
 *
 * @param <C> the driver's type of a connection
 */
public interface ProbeSource<C> {

    /** Opens a connection outside the pool if it can, and borrows one otherwise. The protocol never cancels the request. */
    Mono<SqlSession<C>> beside();

    /** Tells whether {@link #beside} is known to open a new connection, so that a long wait shows an unreachable server. */
    boolean bypassesPool();

    /** Tells whether this is a wrapper of unknown kind, which may be a router to several servers. */
    boolean mayRoute();

    /** Replaces the idle connections, if the pool would test them one after another with a long timeout. */
    default void replaceIdle() {}

    /** Tells whether an error shows that the server has received a request. */
    default boolean isOfServer(Throwable error) {
        String state = state(error);
        int number = number(error);
        return !isOfNetwork(error) && ((state != null && !state.startsWith("08")) || (number >= 1000 && number < 2000));
    }

    /** Tells whether an error shows that packets do not arrive. MySQL tells its client so with these numbers. */
    default boolean isOfNetwork(Throwable error) {
        int number = number(error);
        return error instanceof IOException
                || number == 1043
                || (number >= 1152 && number <= 1161)
                || (error.getCause() != null && isOfNetwork(error.getCause()));
    }

    /** Returns the SQLSTATE of an error, as {@link FenceErrors.SqlState} defines it. */
    @Nullable
    String state(Throwable error);

    /** Returns the server's number of an error, for a dialect that reads numbers instead of SQLSTATEs. */
    int number(Throwable error);
}
