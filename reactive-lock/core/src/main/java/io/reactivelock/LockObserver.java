package io.reactivelock;

import static io.reactivelock.shared.internal.Observers.callEach;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A listener for the events of a {@link LockClient}, for metrics, traces and logs. Register it with
 * {@link LockClientOptions#observer}. All methods do nothing by default.
 *
 * <p>Implementations must be thread-safe and must not block. Methods are called concurrently on the thread of the
 * event, which can be an event loop or the client's timer. The client holds no monitor during a call. It logs and
 * ignores exceptions of an observer.
 *
 * <p>Each acquire starts once and ends once, with {@link #acquireGranted} or {@link #acquireEnded}. Each granted lease
 * ends once, with {@link #leaseReleased} or {@link #leaseLost}. There can be very many lock names, so tag metrics with
 * the group instead.
 *
 * <p>A follower in a leader election waits by design, so it is not reported as a waiter. Its acquires are never queued,
 * end as {@link AcquireEnd#BUSY} instead of timing out, and exclude the wait from their elapsed time.
 */
public interface LockObserver {
    /** An observer that ignores all events. */
    LockObserver NONE = new LockObserver() {};

    /** One subscription to an acquire. All its events receive the same instance. */
    interface Acquire {
        /** {@return the lock name} */
        String name();

        /** {@return the group under which the lock is counted} See {@link LockRequest#group}. */
        String group();

        /** {@return the holder for which the lock is requested} */
        Holder holder();

        /** {@return the time since the subscription} */
        Duration elapsed();

        /** {@return whether the acquire found the lock held and had to wait} */
        boolean isQueued();
    }

    /** The way in which a lease was granted. */
    enum GrantPath {
        /** The backend granted an attempt. */
        ATTEMPT,
        /** Another client released the lock, and the backend signalled the hand-off. */
        HAND_OFF,
        /** A lease of this client passed the lock on, without a call to the backend. */
        LOCAL_HAND_OFF
    }

    /** The reason why an acquire ended without a lease. */
    enum AcquireEnd {
        /** The lock was held, and the acquire did not wait. */
        BUSY,
        /** The lock was still held at the deadline. */
        TIMED_OUT,
        /** The subscription was cancelled. */
        CANCELLED,
        /** The acquire failed. The event carries the error. */
        FAILED
    }

    /**
     * The outcome of one batch of renewals.
     *
     * @param leases the number of leases in the batch
     * @param renewed the number of renewed leases
     * @param lost the number of leases that the backend reported as lost
     * @param failed the number of leases without a reply; their renewal is retried
     * @param took the time from the request to the last reply
     */
    record RenewalRound(int leases, int renewed, int lost, int failed, Duration took) {}

    /**
     * A job of {@code LockedJob.every} or {@code oncePerPeriod}. Its times cover all instances if the store has notes. The
     * methods do not block: they return what this instance knows, and refresh that in the background at most every ten
     * seconds. Both times are empty until they are known, and after the schedule has ended. A job whose caller names the
     * period has no times, and its group as its name.
     */
    interface ObservedJob {
        /** {@return the job's lock name} */
        String name();

        /** {@return the group under which the job's lock is counted} */
        String group();

        /** {@return when the last successful run ended} */
        Optional<Instant> lastSuccess();

        /** {@return when the first run after the last success is due} It stays in the past until a run succeeds. */
        Optional<Instant> due();
    }

    /** The outcome of one trigger of a job, on this instance. */
    enum JobOutcome {
        /** The work completed. */
        SUCCEEDED,
        /** The work failed, was cancelled, or lost its lease, and its period has no attempt left. */
        FAILED,
        /** The work was not needed or not allowed, for example because the period had run or the lock was held. */
        SKIPPED,
        /** The trigger failed or was cancelled before the work started. Another instance may have run the job. */
        MISSED,
        /** The work did not complete, but the job has {@code attempts} left, so its period can start again. */
        RETRYING
    }

    /**
     * Called when an acquire is subscribed to.
     *
     * @param acquire the acquire
     */
    default void acquireStarted(Acquire acquire) {}

    /**
     * Called when an acquire finds the lock held and starts to wait. It is called exactly once for each acquire that
     * {@link Acquire#isQueued() is queued} when it is granted or ends, and for no other. An observer can therefore keep
     * an exact count of waiters.
     *
     * @param acquire the acquire
     */
    default void acquireQueued(Acquire acquire) {}

    /**
     * Called when an acquire is granted, before its subscriber receives the lease.
     *
     * @param acquire the acquire
     * @param lease the granted lease
     * @param path the way in which the lease was granted
     */
    default void acquireGranted(Acquire acquire, Lease lease, GrantPath path) {}

    /**
     * Called when an acquire ends without a lease.
     *
     * @param acquire the acquire
     * @param end the reason
     * @param error the error that the subscriber receives, or null if there is none
     */
    default void acquireEnded(Acquire acquire, AcquireEnd end, @Nullable Throwable error) {}

    /**
     * Called when the holder releases a valid lease. The backend has not confirmed the release yet.
     *
     * @param lease the released lease
     * @param held how long the lease was held
     */
    default void leaseReleased(Lease lease, Duration held) {}

    /**
     * Called when a lease is lost. {@link LeaseLoss#noticedAfter()} tells how late the loss was noticed.
     *
     * @param lease the lost lease
     * @param loss the details of the loss
     * @param held how long the lease was held
     */
    default void leaseLost(Lease lease, LeaseLoss loss, Duration held) {}

    /**
     * Called when a lease has become unreachable without a release. The client stops renewing the lease, and reports
     * its end in a later event.
     *
     * @param lease the dropped lease
     */
    default void leaseDropped(Lease lease) {}

    /**
     * Called when a batch of renewals has been answered or has failed.
     *
     * @param round the size and outcome of the batch
     */
    default void renewalRound(RenewalRound round) {}

    /**
     * Called when a job's schedule starts, even if the job is then never triggered.
     *
     * @param job the job
     */
    default void jobScheduled(ObservedJob job) {}

    /**
     * Called once for each trigger of a job, when its outcome is known.
     *
     * @param job the job
     * @param outcome the outcome
     */
    default void jobEnded(ObservedJob job, JobOutcome outcome) {}

    /**
     * Combines observers. Each event reaches all of them in the given order, even if one throws. The combination throws
     * afterwards, and the client logs that exception. Several exceptions become suppressed exceptions of a new one.
     *
     * @param observers the observers to call
     * @return {@link #NONE} for no observer, the observer itself for one, and else an observer that calls all
     */
    static LockObserver all(LockObserver... observers) {
        List<LockObserver> all = List.of(observers);
        return switch (all.size()) {
            case 0 -> NONE;
            case 1 -> all.get(0);
            default -> combined(all);
        };
    }

    private static LockObserver combined(List<LockObserver> observers) {
        return new LockObserver() {
            @Override
            public void acquireStarted(Acquire acquire) {
                callEach(observers, observer -> observer.acquireStarted(acquire));
            }

            @Override
            public void acquireQueued(Acquire acquire) {
                callEach(observers, observer -> observer.acquireQueued(acquire));
            }

            @Override
            public void acquireGranted(Acquire acquire, Lease lease, GrantPath path) {
                callEach(observers, observer -> observer.acquireGranted(acquire, lease, path));
            }

            @Override
            public void acquireEnded(Acquire acquire, AcquireEnd end, @Nullable Throwable error) {
                callEach(observers, observer -> observer.acquireEnded(acquire, end, error));
            }

            @Override
            public void leaseReleased(Lease lease, Duration held) {
                callEach(observers, observer -> observer.leaseReleased(lease, held));
            }

            @Override
            public void leaseLost(Lease lease, LeaseLoss loss, Duration held) {
                callEach(observers, observer -> observer.leaseLost(lease, loss, held));
            }

            @Override
            public void leaseDropped(Lease lease) {
                callEach(observers, observer -> observer.leaseDropped(lease));
            }

            @Override
            public void renewalRound(RenewalRound round) {
                callEach(observers, observer -> observer.renewalRound(round));
            }

            @Override
            public void jobScheduled(ObservedJob job) {
                callEach(observers, observer -> observer.jobScheduled(job));
            }

            @Override
            public void jobEnded(ObservedJob job, JobOutcome outcome) {
                callEach(observers, observer -> observer.jobEnded(job, outcome));
            }
        };
    }
}
