package io.reactivelock.micrometer;

import io.micrometer.common.docs.KeyName;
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

    @Override
    public KeyName[] getLowCardinalityKeyNames() {
        return LowKey.values();
    }

    @Override
    public KeyName[] getHighCardinalityKeyNames() {
        return HighKey.values();
    }

    /** Low-cardinality keys, suitable as meter tags. */
    public enum LowKey implements KeyName {
        /** The group of the lock: {@code LockRequest.group()}. */
        LOCK("lock"),
        /**
         * The outcome, or {@code unknown} until the observation ends. For an acquire: {@code acquired},
         * {@code timeout}, {@code busy}, {@code error} or {@code cancelled}. For a hold: {@code released} or
         * {@code lost}.
         */
        OUTCOME("outcome");

        private final String key;

        LowKey(String key) {
            this.key = key;
        }

        @Override
        public String asString() {
            return key;
        }
    }

    /** High-cardinality keys, for traces only. */
    public enum HighKey implements KeyName {
        /** The lock name. */
        LOCK_NAME("lock.name"),
        /** The value of the fencing token, or {@code none} if the lock has not been granted. */
        LOCK_TOKEN("lock.token");

        private final String key;

        HighKey(String key) {
            this.key = key;
        }

        @Override
        public String asString() {
            return key;
        }
    }
}
