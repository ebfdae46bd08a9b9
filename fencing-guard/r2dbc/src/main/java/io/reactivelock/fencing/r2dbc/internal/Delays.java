package io.reactivelock.fencing.r2dbc.internal;

import io.r2dbc.spi.Blob;
import io.r2dbc.spi.Clob;
import io.r2dbc.spi.Parameter;
import io.reactivelock.fencing.internal.Waits;
import java.lang.reflect.Method;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;

/**
 * The ways in which an application makes a driver wait for it, apart from a lack of demand. The server then waits for
 * its client, and the watch must not take that for a dead connection.
 */
final class Delays {

    private Delays() {}

    /** A result whose rows stall the connection until it gets a reader. */
    static final class Unread {

        private final Waits waits;
        private final AtomicBoolean isRead = new AtomicBoolean();

        Unread(Waits waits) {
            this.waits = waits;
            waits.hold();
        }

        void read() {
            if (isRead.compareAndSet(false, true)) {
                waits.release();
            }
        }
    }

    /** Notes the arguments of a driver's method, and returns those to pass on. A result waits for each mapped segment. */
    @SuppressWarnings("unchecked") // the parameter of Result.flatMap
    static @Nullable Object @Nullable [] noted(Waits waits, Method method, @Nullable Object @Nullable [] arguments) {
        if (arguments != null && method.getName().equals("flatMap") && arguments[0] instanceof Function<?, ?> mapper) {
            return new Object[] {((Function<Object, Publisher<?>>) mapper).andThen(inner -> holding(waits, inner))};
        }
        noteStreams(waits, arguments);
        return arguments;
    }

    /** Notes a large object or the rows of a COPY, which arrive as slowly as their source likes. */
    static void noteStreams(Waits waits, @Nullable Object @Nullable [] arguments) {
        Object last = arguments == null ? null : arguments[arguments.length - 1];
        Object value = last instanceof Parameter parameter ? parameter.getValue() : last;
        if (value instanceof Publisher || value instanceof Blob || value instanceof Clob) {
            waits.mayBeHeldUp();
        }
    }

    /** Counts a publisher as a delay until it ends. */
    static Flux<Object> holding(Waits waits, Publisher<?> source) {
        return Flux.using(() -> new Unread(waits), unread -> source, Unread::read);
    }
}
