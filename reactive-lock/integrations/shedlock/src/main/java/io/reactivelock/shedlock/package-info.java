/**
 * A lock provider for ShedLock. An application with {@code @SchedulerLock} replaces one bean:
 *
 * <pre>{@code
 * LockProvider lockProvider(LockClient locks) {
 *     return ReactiveLockProvider.create(locks);
 * }
 * }</pre>
 */
@NullMarked
package io.reactivelock.shedlock;

import org.jspecify.annotations.NullMarked;
