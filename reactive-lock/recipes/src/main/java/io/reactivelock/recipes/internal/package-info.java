/**
 * Scheduled jobs, as {@code LockedJob} and the annotations of Spring and Quarkus share them. This package is not API: it
 * changes without notice. Tags in comments, such as I14, name rules of {@code docs/spec.md}.
 *
 * <h2>Classes</h2>
 *
 * <p>Start with {@code JobTrigger}, whose table shows all that can happen to one call by a scheduler.
 *
 * <ul>
 *   <li>{@code ScheduledJob} is one job of either {@code JobKind}, and creates its triggers. Its {@code Periods}, which
 *       are {@code FixedPeriods}, {@code CronPeriods} or a caller's {@code GivenPeriod}, say to which period a trigger
 *       belongs. {@code ExtraTriggers} finds a period that needs a catch-up or a further attempt.
 *   <li>{@code ScheduledJob.run} drives a trigger for reactive work, and {@code BlockingJob} for blocking work.
 *       {@code JobMethod} adds what an annotated method needs: a name for the log, and a graceful shutdown.
 *       {@code NestedJobs} ties the calls with a given period to the run that makes them.
 *   <li>{@code PeriodClaim} writes the {@code PeriodRecord} to the store, and {@code Retries} repeat what fails, for
 *       as long as the {@code RetryWindow} is open.
 *   <li>{@code LastRun} and {@code JobStatus} report to operators, whose tools read a {@code JobState}. Like the claim,
 *       they use the store's {@code Notes}.
 * </ul>
 *
 * <h2>An ordinary run</h2>
 *
 * <p>Each instance's trigger tries the lock once. The one that gets it advances the fence, records the period, and runs
 * the work. The others find the lock held or the period recorded, and skip. A recorded period never runs again, so a
 * trigger can retry only what precedes its work. There are two exceptions. A job with attempts leaves its record open
 * until a run completes, so that a later trigger on any instance can start the period again. And if a method has a retry
 * annotation, its next call on the same instance repeats a failed run.
 *
 * <h2>An outage of the lock store</h2>
 *
 * <p>The attempt fails, and the trigger pauses and tries again, by default every second for 70 seconds. If it already
 * has the lock, it keeps it, and repeats only the failed read or write of the record. It counts as missed if the time
 * runs out, the next period is about to begin, or the application shuts down. Between attempts, Spring's blocking jobs
 * return their thread to the scheduler ({@code JobRetries}), whereas those of Quarkus keep their worker thread.
 *
 * <p>If an annotation sets {@code holdAtLeast}, half of that time replaces the 70 seconds, because an instance that
 * records no periods may have run the job and left only its hold. {@code RetryWindow} also has the limit for a
 * {@code LockedJob} on a store without notes.
 *
 * <h2>An outage of the database</h2>
 *
 * <p>If the locks are in that database, this is an outage of the store. Otherwise a trigger notices it only through the
 * advance of the fence, so the result depends on when the job advances:
 *
 * <ul>
 *   <li>Most fenced methods, including all of Quarkus's, advance before the claim. A failed advance is a failed
 *       attempt: the trigger releases the lock, leaves the period unclaimed, and retries as above.
 *   <li>Spring's blocking methods on JDBC are fenced by default, even if they send no SQL, so a failed advance must not
 *       hold them back. The trigger claims the period and runs. If the work then gets no connection,
 *       {@code DatabaseWait} waits for the rest of the same time, but keeps the lock and the thread. If the database
 *       stays down, the run fails, and its period is used up.
 *   <li>{@code LockedJob} and unfenced methods have no advance. Their work starts on time, and must retry by itself.
 * </ul>
 */
@NullMarked
package io.reactivelock.recipes.internal;

import org.jspecify.annotations.NullMarked;
