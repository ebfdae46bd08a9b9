package io.reactivelock.micrometer;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.ObservationView;
import io.reactivelock.FencingToken;
import io.reactivelock.LockRequest;
import org.jspecify.annotations.Nullable;

/** Factory of one client's observations. */
final class LockInstrumentation {
    private final ObservationRegistry registry;
    private final NamedConvention acquire;
    private final NamedConvention hold;
    private final GroupLimit groups = new GroupLimit();

    LockInstrumentation(ObservationRegistry registry, LockObservationConvention convention) {
        this.registry = registry;
        acquire = NamedConvention.of(convention, LockObservationDocumentation.ACQUIRE);
        hold = NamedConvention.of(convention, LockObservationDocumentation.HOLD);
    }

    boolean isNoop() {
        return registry.isNoop();
    }

    /**
     * @param parent the parent, or null for this thread's current observation
     */
    QuietObservation acquire(LockRequest request, @Nullable ObservationView parent) {
        LockObservationContext context =
                new LockObservationContext(LockObservationDocumentation.ACQUIRE, request, groups.tag(request.group()));
        context.setParentObservation(parent);
        return QuietObservation.start(context, () -> create(acquire, context));
    }

    /**
     * @param parent the acquire's parent, or null for none; the current thread is arbitrary, so its observation is
     *     ignored
     */
    QuietObservation hold(LockRequest request, FencingToken token, @Nullable ObservationView parent) {
        LockObservationContext context =
                new LockObservationContext(LockObservationDocumentation.HOLD, request, groups.tag(request.group()));
        context.setToken(token);
        return QuietObservation.start(context, () -> {
            Observation created = create(hold, context);
            context.setParentObservation(parent);
            return created;
        });
    }

    private Observation create(NamedConvention convention, LockObservationContext context) {
        return context.getObserved()
                .observation(convention.isChosen() ? convention : null, convention, () -> context, registry);
    }
}
