package io.reactivelock.micrometer;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationConvention;
import io.micrometer.observation.docs.ObservationDocumentation;

/**
 * The observations of {@link LockObservations}. Their names differ from the meter names of {@link LockMetrics}, because
 * a handler may also create a meter for each observation.
 */
public enum LockObservationDocumentation implements ObservationDocumentation {
    /** An acquire, from its subscription to its end. It is the parent of the backend calls. */
    ACQUIRE("reactive.lock.observed.acquire"),
    /** A lease, from its grant to its release or loss. It is the parent of the work and a sibling of the acquire. */
    HOLD("reactive.lock.observed.hold");

    private final String name;

    LockObservationDocumentation(String name) {
        this.name = name;
    }

    @Override
    public String getName() {
        return name;
    }

    @Override
    public Class<? extends ObservationConvention<? extends Observation.Context>> getDefaultConvention() {
        return LockObservationConvention.class;
    }
}
