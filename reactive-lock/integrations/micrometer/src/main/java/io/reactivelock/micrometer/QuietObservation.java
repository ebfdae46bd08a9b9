package io.reactivelock.micrometer;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationView;
import io.micrometer.observation.contextpropagation.ObservationThreadLocalAccessor;
import io.reactivelock.FencingToken;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.util.Logger;
import reactor.util.Loggers;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * An observation that ends only once and logs exceptions from its handlers, so that a lease reaches its subscriber even
 * if a handler fails.
 */
final class QuietObservation {
    /** Inlined by the compiler, because its class cannot be loaded without the context-propagation library. */
    private static final String KEY = ObservationThreadLocalAccessor.KEY;

    private static final Logger LOG = Loggers.getLogger(LockObservations.class);

    private final LockObservationContext context;
    private final Observation observation;
    private final AtomicBoolean ended = new AtomicBoolean();
    private volatile @Nullable Throwable error;

    private QuietObservation(LockObservationContext context, Observation observation) {
        this.context = context;
        this.observation = observation;
    }

    static QuietObservation start(LockObservationContext context, Supplier<Observation> creation) {
        try {
            return new QuietObservation(context, creation.get().start());
        } catch (RuntimeException e) {
            LOG.warn("Could not start a lock observation", e);
            return new QuietObservation(context, Observation.NOOP);
        }
    }

    /** {@return the observation in the subscriber's Context, or null} */
    static @Nullable Observation around(ContextView subscriber) {
        return subscriber.getOrDefault(KEY, null);
    }

    /** Puts this observation into the Context. If it is disabled, puts the caller's observation there instead. */
    Context putInto(Context inside, @Nullable Observation outside) {
        Observation around = observation.isNoop() ? outside : observation;
        return around == null ? inside.delete(KEY) : inside.put(KEY, around);
    }

    @Nullable
    ObservationView parent() {
        return context.getParentObservation();
    }

    void token(FencingToken token) {
        context.setToken(token);
    }

    /** Stores the error, which is reported when the observation ends. */
    void failed(Throwable e) {
        error = e;
    }

    void end(String outcome) {
        if (!ended.compareAndSet(false, true)) {
            return;
        }
        context.setOutcome(outcome);
        try {
            Throwable e = error;
            if (e != null) {
                observation.error(e);
            }
            observation.stop();
        } catch (RuntimeException e) {
            LOG.warn("Could not stop a lock observation", e);
        }
    }
}
