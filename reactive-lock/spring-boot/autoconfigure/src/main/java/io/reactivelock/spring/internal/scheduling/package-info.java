/**
 * Support for {@code @Scheduled} methods with {@code @Locked(oncePerPeriod = true)}.
 *
 * <p>{@code PeriodicJobRegistry} validates each method and creates its {@code PeriodicJob}, which translates the
 * schedule into periods. Spring still triggers the method. The lock advice passes each call to the recipes module's
 * {@code JobMethod}, which runs it unless the store has already recorded its period. {@code ExtraTriggerTask} triggers a
 * job that must catch up or has a further attempt. A method with {@code period} gets a {@code PeriodicJob} for each call.
 *
 * <p>The tour of {@code io.reactivelock.recipes.internal} explains what a trigger does in an outage. Blocking methods
 * need one addition here: {@code JobRetries} frees the scheduler's thread while the lock store is down.
 *
 * <p>{@code GracefulLifecycle} lets running calls finish at shutdown, for both jobs and leaders.
 */
@NullMarked
package io.reactivelock.spring.internal.scheduling;

import org.jspecify.annotations.NullMarked;
