/**
 * Micrometer meters and observations for locks and fencing guards.
 *
 * <p>{@link io.reactivelock.micrometer.LockMetrics} and {@link io.reactivelock.micrometer.FencingGuardMetrics} record
 * meters. {@link io.reactivelock.micrometer.LockObservations} adds the wait and the work under a lock to traces.
 *
 * <pre>{@code
 * LockClient locks = LockObservations.observe(
 *         LockClient.create(backend, LockClientOptions.defaults().observer(LockMetrics.create(meterRegistry))),
 *         observationRegistry);
 *
 * R2dbcFencingGuard guard = R2dbcFencingGuard.create(
 *         connectionFactory, FencingGuardOptions.defaults().observer(FencingGuardMetrics.create(meterRegistry)));
 * }</pre>
 *
 * <p>To keep cardinality low, the {@code lock} tag is the lock's {@link io.reactivelock.LockRequest#group group}, not
 * its name.
 */
@NullMarked
package io.reactivelock.micrometer;

import org.jspecify.annotations.NullMarked;
