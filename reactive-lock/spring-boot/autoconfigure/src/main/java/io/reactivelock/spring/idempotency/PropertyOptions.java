package io.reactivelock.spring.idempotency;

import io.reactivelock.idempotency.IdempotencyOptions;
import java.util.function.BiFunction;
import org.springframework.boot.context.properties.source.InvalidConfigurationPropertyValueException;
import org.springframework.util.StringUtils;
import org.springframework.util.unit.DataSize;

/**
 * Converts the properties to options. It is a separate class, because the properties must load without the optional
 * idempotency module.
 */
final class PropertyOptions {
    private IdempotencyOptions options = IdempotencyOptions.defaults();

    private PropertyOptions() {}

    /** @throws InvalidConfigurationPropertyValueException with the property and the rule that its value breaks */
    static IdempotencyOptions of(IdempotencyProperties given) {
        return new PropertyOptions()
                .set("methods", given.methods(), IdempotencyOptions::methods)
                .set("required", given.required(), IdempotencyOptions::required)
                .set("consumer", given.consumer(), IdempotencyOptions::consumer)
                .set("max-key-length", given.maxKeyLength(), IdempotencyOptions::maxKeyLength)
                .set("max-request-body", given.maxRequestBody(), (all, size) -> all.maxRequestBody(bytes(size)))
                .set("max-response-body", given.maxResponseBody(), (all, size) -> all.maxResponseBody(bytes(size)))
                .set("expiry", given.expiry(), IdempotencyOptions::expiry)
                .set("sweep-interval", given.sweepInterval(), IdempotencyOptions::sweepInterval)
                .set("max-wait", given.maxWait(), IdempotencyOptions::maxWait)
                .set("time-limit", given.timeLimit(), IdempotencyOptions::timeLimit)
                .set("store-server-errors", given.storeServerErrors(), IdempotencyOptions::storeServerErrors)
                .set("max-running", given.maxRunning(), IdempotencyOptions::maxRunning)
                .set("max-queue-time", given.maxQueueTime(), IdempotencyOptions::maxQueueTime)
                .set("max-memory", given.maxMemory(), (all, size) -> all.maxMemory(bytes(size)))
                .options;
    }

    private <T> PropertyOptions set(
            String name, T value, BiFunction<IdempotencyOptions, T, IdempotencyOptions> setter) {
        try {
            options = setter.apply(options, value);
            return this;
        } catch (IllegalArgumentException e) {
            throw new InvalidConfigurationPropertyValueException(
                    "reactive-lock.idempotency." + name, value, StringUtils.capitalize(e.getMessage() + "."));
        }
    }

    /** Clamps the size to an int, so that a huge value fails validation instead of overflowing to a valid one. */
    private static int bytes(DataSize size) {
        return (int) Math.max(Integer.MIN_VALUE, Math.min(Integer.MAX_VALUE, size.toBytes()));
    }
}
