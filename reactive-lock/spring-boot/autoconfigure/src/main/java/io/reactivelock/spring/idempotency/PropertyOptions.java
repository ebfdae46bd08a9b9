package io.reactivelock.spring.idempotency;

import io.reactivelock.idempotency.IdempotencyOptions;
import io.reactivelock.spring.internal.PropertySetter;
import org.springframework.boot.context.properties.source.InvalidConfigurationPropertyValueException;
import org.springframework.util.unit.DataSize;

/**
 * Converts the properties to options. It is a separate class, because the properties must load without the optional
 * idempotency module.
 */
final class PropertyOptions {

    private PropertyOptions() {}

    /** @throws InvalidConfigurationPropertyValueException with the property and the rule that its value breaks */
    static IdempotencyOptions of(IdempotencyProperties given) {
        return new PropertySetter<>("reactive-lock.idempotency.", IdempotencyOptions.defaults())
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
                .result();
    }

    /** Clamps the size to an int, so that a huge value fails validation instead of overflowing to a valid one. */
    private static int bytes(DataSize size) {
        return (int) Math.max(Integer.MIN_VALUE, Math.min(Integer.MAX_VALUE, size.toBytes()));
    }
}
