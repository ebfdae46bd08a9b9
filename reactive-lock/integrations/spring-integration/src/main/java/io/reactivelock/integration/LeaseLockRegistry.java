package io.reactivelock.integration;

import io.reactivelock.CheckReturnValue;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuard;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.WeakHashMap;
import org.springframework.integration.support.locks.DistributedLock;
import org.springframework.integration.support.locks.ExpirableLockRegistry;
import org.springframework.integration.support.locks.RenewableLockRegistry;
import org.springframework.scheduling.TaskScheduler;

/**
 * A lock registry of Spring Integration on a {@link LockClient}. It is thread-safe, and does not close the client.
 *
 * <p>A lock is re-entrant and belongs to a thread. The first entry acquires a lease, each further entry renews it,
 * and the last {@code unlock} releases it. A time to live is the lease time. The lease renews itself, unless the
 * template has {@link LockRequest#withoutRenewal()}. A thread keeps its lock when the client closes.
 *
 * <p>The methods of a lock block, and may run on virtual threads. They throw:
 *
 * <ul>
 *   <li>{@link IllegalStateException} on an event loop;
 *   <li>{@link org.springframework.dao.CannotAcquireLockException} if a store fails during an acquire, or if the thread
 *       enters a lock again whose lease is lost;
 *   <li>{@link java.util.ConcurrentModificationException} from the last {@code unlock} after a loss;
 *   <li>{@link org.springframework.dao.DataAccessResourceFailureException} if a store does not confirm a release or
 *       {@code renewLock};
 *   <li>{@link IllegalMonitorStateException} if a thread unlocks a lock that it does not hold.
 * </ul>
 *
 * <p>A failed {@code unlock} still ends the thread's hold. A lost lease does not interrupt the thread.
 */
public final class LeaseLockRegistry
        implements ExpirableLockRegistry<DistributedLock>, RenewableLockRegistry<DistributedLock> {
    private final Acquirer acquirer;
    private final KeyStates states = new KeyStates();

    /** The locks that callers still refer to. Guarded by itself. */
    private final Map<LeaseLock, WeakReference<LeaseLock>> obtained = new WeakHashMap<>();

    private LeaseLockRegistry(Acquirer acquirer) {
        this.acquirer = acquirer;
    }

    /**
     * Creates a registry with the defaults of {@link LockRequest#of}: leases of 30 s that renew themselves.
     *
     * @param locks the client
     * @param prefix the start of each lock name, like Spring's {@code registryKey}: 1 to 446 bytes of UTF-8, no control
     *     characters
     * @return the registry
     * @throws IllegalArgumentException if the prefix is invalid
     */
    public static LeaseLockRegistry create(LockClient locks, String prefix) {
        return create(locks, LockRequest.of(prefix));
    }

    /**
     * Creates a registry whose locks have the options of a template.
     *
     * @param locks the client
     * @param template the options. Its name is the prefix, and its lease time is the default time to live. Its wait
     *     time limits the wait for a store's reply, but not the wait for another holder.
     * @return the registry
     * @throws IllegalArgumentException if the name has more than 446 bytes, or the template is
     *     {@linkplain LockRequest#isShared() shared}
     */
    public static LeaseLockRegistry create(LockClient locks, LockRequest template) {
        Objects.requireNonNull(locks, "locks");
        Objects.requireNonNull(template, "template");
        LockKey.requirePrefix(template.name());
        if (template.isShared()) {
            throw new IllegalArgumentException(
                    "the locks of a registry are exclusive, but the template requests only some of the permits");
        }
        return new LeaseLockRegistry(new Acquirer(locks, template, null, null));
    }

    /**
     * Advances a guard's fence at each grant, before the thread gets the lock. The resource is the lock name. A
     * rejected advance is retried with a higher token, as in {@link FencingGuard#withLock}. A fenced {@code DataSource}
     * checks the writes under these locks, and ignores a registry without a guard.
     *
     * @param guard the guard of the data that the locks protect
     * @return a new registry, which shares no holds with this one
     */
    @CheckReturnValue
    public LeaseLockRegistry guard(FencingGuard guard) {
        return new LeaseLockRegistry(acquirer.withGuard(Objects.requireNonNull(guard, "guard")));
    }

    /**
     * Takes the lock of a previous registry first, so that old and new instances exclude each other during a rollout.
     * The old lock has the same time to live, and is renewed while the lease is valid. Its loss counts as a loss of the
     * lock, but does not show in the {@link Lease}. Each held or awaited key costs one more thread.
     *
     * @param old a {@code RedisLockRegistry} or {@code JdbcLockRegistry} that is configured as on the old instances
     * @return a new registry, which shares no holds with this one
     */
    @CheckReturnValue
    public LeaseLockRegistry alsoLock(RenewableLockRegistry<? extends DistributedLock> old) {
        return new LeaseLockRegistry(acquirer.withOld(Objects.requireNonNull(old, "old")));
    }

    /**
     * Returns the lock of a key, without a request to the store. The lock name is the prefix, a colon and the key's
     * text, so {@code 42} and {@code "42"} share a lock. A hash replaces a text that does not fit into a lock name.
     *
     * @param lockKey a string, UUID, number, enum constant, character or boolean
     * @return the same lock for the same text; it stays usable for the life of the registry
     * @throws IllegalArgumentException for another type, whose text could differ between instances
     */
    @Override
    public DistributedLock obtain(Object lockKey) {
        LeaseLock created = lockOf(lockKey);
        synchronized (obtained) {
            LeaseLock known =
                    obtained.computeIfAbsent(created, WeakReference::new).get();
            if (known != null) {
                return known;
            }
            obtained.put(created, new WeakReference<>(created)); // the known lock was collected just now
            return created;
        }
    }

    private LeaseLock lockOf(Object lockKey) {
        return new LeaseLock(acquirer, states, acquirer.key(lockKey));
    }

    /**
     * Returns the lease of a lock that the current thread holds, also after its loss. Any thread may use the lease and
     * its fencing token. End it with {@code unlock}, because a release through the lease counts as a loss.
     *
     * @param lockKey the key; for a leader, its role
     * @return the lease
     * @throws IllegalMonitorStateException if the current thread does not hold the lock
     */
    public Lease lease(Object lockKey) {
        return states.owned(acquirer.key(lockKey)).hold().lease();
    }

    /**
     * Calls {@link #renewLock(Object, Duration)} with the template's lease time.
     *
     * @param lockKey the key
     */
    @Override
    public void renewLock(Object lockKey) {
        renewLock(lockKey, acquirer.defaultTtl());
    }

    /**
     * Gives the current thread's lock a new time to live, and blocks until the store has confirmed it. The lock then
     * outlasts an outage or a crash for that time. If the template turned renewal off, the lock also ends after it.
     *
     * @param lockKey the key
     * @param ttl the time to live, 10 ms to 365 days
     * @throws IllegalMonitorStateException if the current thread does not hold the lock
     * @throws IllegalStateException if the lock is lost
     * @throws org.springframework.dao.DataAccessResourceFailureException if the store does not confirm the time, unless
     *     the lock renews itself and has at least that time to live already
     */
    @Override
    public void renewLock(Object lockKey, Duration ttl) {
        lockOf(lockKey).renew(ttl);
    }

    /**
     * Turns renewal on for later acquires, if the template turned it off. The client renews on its own threads, so the
     * scheduler gets no task and cannot delay a renewal.
     *
     * @param renewalTaskScheduler any scheduler
     */
    @Override
    public void setRenewalTaskScheduler(TaskScheduler renewalTaskScheduler) {
        Objects.requireNonNull(renewalTaskScheduler, "renewalTaskScheduler");
        acquirer.turnRenewalOn();
    }

    /**
     * Deletes the rows of this registry's unused keys in an SQL store, as {@link LockClient#forgetUnused} does, and
     * passes the call to the registry of {@link #alsoLock}. The call is optional: an active client deletes such rows
     * after an hour, and the registry keeps no unused key in memory. It waits for the store, except on an event loop,
     * and only logs a failure.
     *
     * @param age the time since the last use, in milliseconds
     */
    @Override
    public void expireUnusedOlderThan(long age) {
        acquirer.expireUnused(age);
    }

    int keysInUse() {
        return states.size();
    }
}
