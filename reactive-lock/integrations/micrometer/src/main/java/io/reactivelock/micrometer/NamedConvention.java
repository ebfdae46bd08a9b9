package io.reactivelock.micrometer;

import io.micrometer.common.KeyValues;
import org.jspecify.annotations.Nullable;

/**
 * A convention bound to the name of one observation. It is needed because {@code getName} receives no context, and a
 * registry filters observations by name.
 */
record NamedConvention(LockObservationConvention convention, String name) implements LockObservationConvention {
    static NamedConvention of(LockObservationConvention convention, LockObservationDocumentation observed) {
        String own = convention.getName();
        return new NamedConvention(convention, own == null ? observed.getName() : own);
    }

    /** Returns whether this is a custom convention, which overrides a global one. */
    boolean isChosen() {
        return convention != DEFAULT;
    }

    @Override
    public String getName() {
        return name;
    }

    @Override
    public @Nullable String getContextualName(LockObservationContext context) {
        return convention.getContextualName(context);
    }

    @Override
    public KeyValues getLowCardinalityKeyValues(LockObservationContext context) {
        return convention.getLowCardinalityKeyValues(context);
    }

    @Override
    public KeyValues getHighCardinalityKeyValues(LockObservationContext context) {
        return convention.getHighCardinalityKeyValues(context);
    }
}
