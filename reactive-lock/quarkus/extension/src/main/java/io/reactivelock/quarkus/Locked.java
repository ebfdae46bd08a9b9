package io.reactivelock.quarkus;

import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.LockTimeoutException;
import jakarta.enterprise.util.Nonbinding;
import jakarta.interceptor.InterceptorBinding;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Runs a bean's method under a distributed lock, and lets the database reject the commit of a stale holder.
 *
 * <pre>{@code
 * @Locked("item:{sku}")
 * @Transactional
 * public int sell(String sku) {
 *     return ++Item.<Item>findById(sku).sold;
 * }
 * }</pre>
 *
 * <p>A method that returns a {@code Uni} acquires the lock on each subscription, and releases it when that subscription
 * ends. A lost lease cancels its work. Any other method blocks the caller's thread, which a lost lease interrupts.
 * {@link LockClient#withLock} lists the errors. Futures, streams and {@code Multi} fail the build.
 *
 * <p>The lock is acquired before the method's transaction, and released after the commit. A nested call reenters a lock
 * that its caller holds. A lock that is taken inside a transaction lasts until that transaction ends, unless the method
 * suspends it. A {@code Uni} can take one only if it is fenced and exclusive, and the caller's session has no entities.
 * Otherwise it fails with {@link IllegalStateException}, unless the transaction belongs to a test.
 */
@Documented
@InterceptorBinding
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.METHOD, ElementType.TYPE}) // CDI needs it on the interceptor's class; any other fails the build
public @interface Locked {
    /**
     * Names the locks. {@code {sku}} inserts a parameter, and {@code {order.id}} one of its properties. It must be a
     * string, an integer, a UUID, an enum or a {@code java.time} value, and null fails the call. Several locks are
     * acquired in the order of their names, within one wait time.
     *
     * @return one template for each lock
     */
    @Nonbinding
    String[] value();

    /**
     * Takes one lock for each element of a collection or an array, as in {@code item:{skus}}. Each name may have one
     * such placeholder. The call fails with {@link IllegalArgumentException} before it takes any lock if an element is
     * null or is no ID, if it would need more than 100 locks, or if it would have none.
     *
     * @return whether to lock each element
     */
    @Nonbinding
    boolean each() default false;

    /**
     * Controls whether the application's SQL datasources check the fencing token. The build or the startup fails if they
     * cannot. A write to a datasource without the guard's schema is rejected, unless {@code
     * reactive-lock.fencing.exclude} lists it. Without a datasource, the annotation only locks.
     *
     * <p>A {@code Uni} runs in a guarded transaction of Hibernate Reactive, which other sessions and the default pool
     * join. With Panache, it needs {@code @WithTransaction}, or {@code @Transactional} where Quarkus supports that on a
     * {@code Uni}. The database ends the transaction if it sends nothing for {@code
     * FencingGuardOptions.idleInTransactionTimeout}.
     *
     * <p>For a blocking method, each transaction and each auto-commit statement of its thread is checked. The
     * fences advance before its first statement, and those of a job before it claims its period. If the pool has an
     * {@code AgroalPoolInterceptor}, they advance before the method.
     *
     * @return false to take only the lock
     */
    @Nonbinding
    boolean fenced() default true;

    /**
     * Runs a {@code @Scheduled} method at most once per period across all instances. A period lasts from one {@code
     * cron} time to the next, or from one multiple of {@code every} since the epoch to the next. Later calls in a
     * period are skipped, and so is a call that finds the lock held. The lock is an ordinary one if the schedule is
     * {@code off}, or if the scheduler is disabled in test or dev mode. Startup fails for a {@code cron} job without
     * this attribute or {@link #holdAtLeast}, because it would run once on each instance.
     *
     * @return whether to limit the method to one run per period
     */
    @Nonbinding
    boolean oncePerPeriod() default false;

    /**
     * Runs a {@link #oncePerPeriod} method at startup if the current period has not run. It runs once, however many
     * periods were missed. A job that has never run, or whose last run is not on the current schedule, waits for its next
     * trigger.
     *
     * @return whether to make up for a missed period
     */
    @Nonbinding
    boolean catchUp() default false;

    /**
     * Limits how often a job starts one period. After a failure, a lost lease, a shutdown or a crash, any instance starts
     * it again, so the method must be safe to repeat. The second attempt starts at least one lease time after the first,
     * and that delay doubles with each attempt. The next period ends the attempts of this one, so a period must be
     * longer than the lease time. A completed run is repeated only if its process dies or loses the store before it has
     * recorded that.
     *
     * <p>A {@link #oncePerPeriod} job is repeated automatically. With {@link #period}, the application's next call makes
     * the next attempt. Any other method cannot have attempts.
     *
     * @return the number of attempts, from 1 to 20
     */
    @Nonbinding
    int attempts() default 1;

    /**
     * Runs the method once for each lock name and period across all instances, whoever calls it.
     *
     * <pre>{@code
     * @Locked(value = "job:bill:{tenant}", period = "{day}", attempts = 3)
     * public void bill(String tenant, LocalDate day) {
     *     invoices.create(tenant, day);
     * }
     * }</pre>
     *
     * <p>The value is a {@code LocalDate}, a {@code YearMonth} or an {@code Instant}. It only orders the runs, and may be
     * in the future. A call is skipped as with {@link OnBusy#SKIP} if the lock is held, or if its period or a later one
     * has started and no further {@linkplain #attempts attempt} is due. The store remembers the period for 400 days.
     *
     * <p>The method needs a single plain lock. The attempts of a {@code @Retry} on it are one run.
     *
     * @return a placeholder for the period, or empty if the caller names none
     */
    @Nonbinding
    String period() default "";

    /**
     * Admits several holders at once, across all instances.
     *
     * <pre>{@code
     * @Locked(value = "export:{plan.tenant}", permits = "{plan.exports}")
     * public void export(Plan plan) {
     *     invoices.export(plan.tenant());
     * }
     * }</pre>
     *
     * <p>The limit is from 1 to 1,000, and can change at any time, as {@link LockRequest#permits(int)} explains. The
     * holders do not exclude each other's writes, and are fenced like {@linkplain Mode#READ readers}. A limit of 1 is a
     * write lock. The store must have permits, and no plain lock may use the name.
     *
     * @return the number of holders, or a placeholder for it, or empty for one holder
     */
    @Nonbinding
    String permits() default "";

    /**
     * Selects a side of a read-write lock, which serves its callers in order. The store must have permits, and no plain
     * lock may use the name.
     *
     * <p>A nested call shares its caller's lease if it needs no more of it. A reader or a writer can call a reader, but a
     * reader that calls a writer fails with {@link IllegalStateException}.
     *
     * @return the mode; by default, the lock is a plain one
     */
    @Nonbinding
    Mode mode() default Mode.PLAIN;

    /**
     * Controls how a call behaves if a lock is held. With {@code SKIP} and {@code FAIL}, the wait time limits only the
     * wait for the store's reply.
     *
     * @return the behaviour; by default, the call waits for the lock
     */
    @Nonbinding
    OnBusy onBusy() default OnBusy.WAIT;

    /** {@return the lease time, such as {@code 30s}, or empty for {@code reactive-lock.defaults.lease-time}} */
    @Nonbinding
    String leaseTime() default "";

    /** {@return the longest wait for the locks, or empty for {@code reactive-lock.defaults.wait-time}} */
    @Nonbinding
    String waitTime() default "";

    /**
     * Limits how long the method may hold its locks. If neither this attribute nor the property sets a limit, it is one
     * hour, or 24 hours for a {@code @Scheduled} method, but at least the lease time.
     *
     * @return the maximum hold time, or empty for {@code reactive-lock.defaults.max-hold}
     */
    @Nonbinding
    String maxHold() default "";

    /**
     * Keeps the locks for this long after their acquisition, even if the method ends earlier. It must not exceed the
     * lease time.
     *
     * @return the minimum hold time, or empty for none
     */
    @Nonbinding
    String holdAtLeast() default "";

    /** The kinds of lock. All methods that use one name must be plain, or none. */
    enum Mode {
        /** A lock with one holder, or with {@link #permits}. */
        PLAIN,
        /** Shares the lock with other readers. The guard rejects its writes once a later writer has started. */
        READ,
        /** Excludes readers, writers and holders of permits, and is fenced like a plain lock. */
        WRITE
    }

    /** Behaviours of a call that finds a lock held. */
    enum OnBusy {
        /** Waits for the lock, and fails with {@link LockTimeoutException} after the wait time. */
        WAIT,
        /** Tries once, and otherwise returns or emits null, or an empty {@code Optional}. A primitive fails the build. */
        SKIP,
        /** Tries once, and fails with a {@link LockTimeoutException} that reports a wait time of zero. */
        FAIL
    }
}
