package io.reactivelock.micrometer;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.ObservationView;
import io.reactivelock.FencingToken;
import io.reactivelock.LockRequest;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Factory of one client's observations. */
final class LockInstrumentation {
    private final ObservationRegistry registry;
    private final LockObservationConvention convention;
    private final GroupLimit groups = new GroupLimit();

    LockInstrumentation(ObservationRegistry registry, LockObservationConvention convention) {
        this.registry = registry;
        this.convention = convention;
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
        return QuietObservation.start(context, () -> create(context));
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
            Observation created = create(context);
            context.setParentObservation(parent);
            return created;
        });
    }

    /** A custom convention overrides a global one, which overrides the default. */
    private Observation create(LockObservationContext context) {
        LockObservationDocumentation observed = context.getObserved();
        if (convention == LockObservationConvention.DEFAULT) {
            return observed.observation(null, new DefaultConvention(observed.getName()), () -> context, registry);
        }
        String name = Objects.requireNonNullElse(convention.getName(), observed.getName());
        return Observation.createNotStarted(name, () -> context, registry).observationConvention(convention);
    }

    /** The default convention with the name of one observation, because a registry filters observations by name. */
    private record DefaultConvention(String name) implements LockObservationConvention {
        @Override
        public String getName() {
            return name;
        }
    }
}
