package io.reactivelock.micrometer;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;

/** Factory of the meters in {@link LockMeter}. Tag values are passed in the order of the tag keys. */
record Meters(MeterRegistry registry) {
    Timer timer(LockMeter meter, String... values) {
        return Timer.builder(meter.id)
                .description(meter.description)
                .tags(tags(meter, values))
                .register(registry);
    }

    Counter counter(LockMeter meter, String... values) {
        return Counter.builder(meter.id)
                .description(meter.description)
                .tags(tags(meter, values))
                .register(registry);
    }

    void gauge(LockMeter meter, Supplier<Number> value, String... values) {
        Gauge.builder(meter.id, value)
                .baseUnit(meter == LockMeter.JOB_LAST_SUCCESS || meter == LockMeter.JOB_DUE ? "seconds" : null)
                .description(meter.description)
                .tags(tags(meter, values))
                .register(registry);
    }

    /** Registers one meter per constant up front, because a counter that first appears as 1 shows no increase. */
    static <E extends Enum<E>, M> Map<E, M> each(Class<E> type, Function<String, M> meter) {
        Map<E, M> meters = new EnumMap<>(type);
        for (E value : type.getEnumConstants()) {
            meters.put(value, meter.apply(value.name().toLowerCase(Locale.ROOT)));
        }
        return meters;
    }

    private static String[] tags(LockMeter meter, String... values) {
        String[] tags = new String[2 * values.length];
        for (int i = 0; i < values.length; i++) {
            tags[2 * i] = meter.tagKeys.get(i);
            tags[2 * i + 1] = values[i];
        }
        return tags;
    }
}
