package io.reactivelock.micrometer;

import io.micrometer.common.KeyValue;
import io.micrometer.common.KeyValues;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationConvention;
import io.reactivelock.FencingToken;
import org.jspecify.annotations.Nullable;

/**
 * Convention for the names and key values of lock observations. Every method has a default, so override only the
 * methods that you need. The convention is consulted when an observation starts and when it stops.
 */
public interface LockObservationConvention extends ObservationConvention<LockObservationContext> {
    /** The default convention. */
    LockObservationConvention DEFAULT = new LockObservationConvention() {};

    @Override
    default boolean supportsContext(Observation.Context context) {
        return context instanceof LockObservationContext;
    }

    /** {@return one name for both observations, or null to use {@link LockObservationDocumentation#getName()}} */
    @Override
    default @Nullable String getName() {
        return null;
    }

    /** Returns {@code acquire} or {@code hold}, followed by the lock's group. */
    @Override
    default @Nullable String getContextualName(LockObservationContext context) {
        String group = context.groupTag();
        return switch (context.getObserved()) {
            case ACQUIRE -> "acquire " + group;
            case HOLD -> "hold " + group;
        };
    }

    @Override
    default KeyValues getLowCardinalityKeyValues(LockObservationContext context) {
        return KeyValues.of("lock", context.groupTag(), "outcome", context.getOutcome());
    }

    @Override
    default KeyValues getHighCardinalityKeyValues(LockObservationContext context) {
        FencingToken token = context.getToken();
        String value = token == null ? KeyValue.NONE_VALUE : Long.toString(token.value());
        return KeyValues.of("lock.name", context.getRequest().name(), "lock.token", value);
    }
}
