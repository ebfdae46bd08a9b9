package io.reactivelock.spring.idempotency;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;

/**
 * Properties of requests with an Idempotency-Key. An unknown name fails, because a typo would leave requests
 * unprotected. {@code IdempotencyOptions} validates the ranges.
 *
 * @param enabled Whether to handle the Idempotency-Key header. If false, every retry runs its handler.
 * @param paths Path patterns of the requests that use keys, in addition to handlers with '@Idempotent'.
 * @param methods HTTP methods that use keys.
 * @param required Whether a selected request without a key gets status 400.
 * @param consumer Scope of the keys in the database. Services that share a database need different names.
 * @param maxKeyLength Maximum number of characters of a key.
 * @param maxRequestBody Maximum size of a request's body. A larger one gets status 413.
 * @param maxResponseBody Maximum size of a response's body. A larger one rolls the work back.
 * @param expiry Minimum time for which a key is kept.
 * @param sweepInterval Time between two deletions of expired keys.
 * @param maxWait Maximum time that a request waits for a running request with the same key, before it gets status 409.
 * @param timeLimit Maximum time for a handler and its response. Afterwards, the work rolls back.
 * @param storeServerErrors Whether a response with a 5xx status is stored and commits its work.
 * @param maxRunning Maximum number of requests with a key that run at once. 0 stands for four fifths of the pool.
 * @param maxQueueTime Maximum time that a request waits for its turn, before it gets status 503.
 * @param maxMemory Maximum size of all requests with a key. A request that does not fit gets status 503.
 */
@ConfigurationProperties(value = "reactive-lock.idempotency", ignoreUnknownFields = false)
record IdempotencyProperties(
        @DefaultValue("true") boolean enabled,
        @DefaultValue List<String> paths,
        @DefaultValue({"POST", "PATCH"}) Set<String> methods,
        @DefaultValue("false") boolean required,
        @DefaultValue("idempotency-key") String consumer,
        @DefaultValue("255") int maxKeyLength,
        @DefaultValue("1MB") DataSize maxRequestBody,
        @DefaultValue("32KB") DataSize maxResponseBody,
        @DefaultValue("24h") Duration expiry,
        @DefaultValue("5m") Duration sweepInterval,
        @DefaultValue("100ms") Duration maxWait,
        @DefaultValue("30s") Duration timeLimit,
        @DefaultValue("false") boolean storeServerErrors,
        @DefaultValue("0") int maxRunning,
        @DefaultValue("5s") Duration maxQueueTime,
        @DefaultValue("32MB") DataSize maxMemory) {}
