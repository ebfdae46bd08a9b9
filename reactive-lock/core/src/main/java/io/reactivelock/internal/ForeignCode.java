package io.reactivelock.internal;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Operators;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * The boundary around code that is not the engine's: subscribers, the user's work, drivers, schedulers and observers.
 * It catches every {@code Throwable}, because Reactor's operators let an {@code Error} pass, and a failure for one lock
 * must not stop the others. The JVM's options decide whether an {@code OutOfMemoryError} ends the process. (G8)
 */
final class ForeignCode {
    private static final Logger LOG = Loggers.getLogger(ForeignCode.class);

    private ForeignCode() {}

    /** Runs the call, and logs its exception with the message. */
    static void run(String message, Runnable call) {
        Throwable thrown = thrownBy(call);
        if (thrown != null) {
            log(message, thrown);
        }
    }

    /** Runs the call, and returns its exception or null. */
    @SuppressWarnings("CatchingUnchecked") // catching everything is the purpose
    static @Nullable Throwable thrownBy(Runnable call) {
        try {
            call.run();
            return null;
        } catch (Throwable thrown) {
            return thrown;
        }
    }

    static void log(String message, Throwable thrown) {
        LOG.error(message, thrown);
    }

    /** Subscribes to the call's result. An exception of the call or of the subscription becomes an error signal. */
    @SuppressWarnings("CatchingUnchecked") // catching everything is the purpose
    static <T> void subscribe(Supplier<? extends Publisher<? extends T>> call, CoreSubscriber<? super T> actual) {
        try {
            call.get().subscribe(actual);
        } catch (Throwable thrown) {
            Operators.error(actual, thrown);
        }
    }

    /** Returns a {@code Mono} that calls {@link #subscribe} for each subscriber. */
    static <T> Mono<T> mono(Supplier<? extends Publisher<? extends T>> call) {
        return new Mono<T>() {
            @Override
            public void subscribe(CoreSubscriber<? super T> actual) {
                ForeignCode.subscribe(call, actual);
            }
        };
    }

    /** Returns a {@code Flux} that calls {@link #subscribe} for each subscriber. */
    static <T> Flux<T> flux(Supplier<? extends Publisher<? extends T>> call) {
        return new Flux<T>() {
            @Override
            public void subscribe(CoreSubscriber<? super T> actual) {
                ForeignCode.subscribe(call, actual);
            }
        };
    }
}
