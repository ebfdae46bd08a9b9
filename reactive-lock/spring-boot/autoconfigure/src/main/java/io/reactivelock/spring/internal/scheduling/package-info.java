/**
 * Support for {@code @Scheduled} methods with {@code @Locked(oncePerPeriod = true)}.
 *
 * <p>{@code PeriodicJobRegistry} validates each method and creates its {@code PeriodicJob}, which translates the
 * schedule into periods. Spring still triggers the method. The lock advice passes each call to the recipes module's
 * {@code JobMethod}, which runs it unless the store has already recorded its period. {@code CatchUpTask} triggers an
 * overdue job at startup.
 *
 * <p>{@code GracefulLifecycle} lets running calls finish at shutdown, for both jobs and leaders.
 */
@NullMarked
package io.reactivelock.spring.internal.scheduling;

import org.jspecify.annotations.NullMarked;
