package io.reactivelock.micrometer;

import io.micrometer.common.docs.KeyName;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.docs.MeterDocumentation;
import org.jspecify.annotations.Nullable;

/** The meters of {@link LockMetrics} and {@link FencingGuardMetrics}, with their tags. */
public enum LockMeterDocumentation implements MeterDocumentation {
    /** Time from the subscription of an acquire to its end, by outcome. */
    ACQUIRE(
            "reactive.lock.acquire",
            Meter.Type.TIMER,
            "Time from the subscription of an acquire to its end",
            MeterTag.LOCK,
            MeterTag.OUTCOME),
    /** Time for which a lease was held, by outcome. */
    HOLD("reactive.lock.hold", Meter.Type.TIMER, "Time for which a lease was held", MeterTag.LOCK, MeterTag.OUTCOME),
    /** Leases lost before their release, by reason. */
    LOST("reactive.lock.lost", Meter.Type.COUNTER, "Leases lost before their release", MeterTag.LOCK, MeterTag.REASON),
    /** Locks handed directly to a waiter on release, by kind of hand-off. */
    HANDOFFS(
            "reactive.lock.handoffs",
            Meter.Type.COUNTER,
            "Locks handed directly to a waiter on release",
            MeterTag.LOCK,
            MeterTag.KIND),
    /** Leases currently held. */
    HELD("reactive.lock.held", Meter.Type.GAUGE, "Leases currently held", MeterTag.LOCK),
    /** Acquires currently waiting for a held lock. */
    WAITING("reactive.lock.waiting", Meter.Type.GAUGE, "Acquires currently waiting", MeterTag.LOCK),
    /** Lease renewals, by outcome. */
    RENEWALS("reactive.lock.renewals", Meter.Type.COUNTER, "Lease renewals", MeterTag.OUTCOME),
    /** Duration of a renewal round, from the request for all due leases to the last reply. */
    RENEWAL_ROUND(
            "reactive.lock.renewal.round",
            Meter.Type.TIMER,
            "Time from the start of a renewal round to its last reply"),
    /** Stale tokens rejected by the storage: late writes, or advances after the backend lost its token counter. */
    GUARD_STALE("fencing.guard.stale", Meter.Type.COUNTER, "Stale tokens rejected", MeterTag.RESOURCE),
    /** Time to advance a fence, from the call to the commit. */
    GUARD_ADVANCE("fencing.guard.advance", Meter.Type.TIMER, "Time to advance a fence", MeterTag.RESOURCE),
    /** Locks released and acquired again to get a token above the fence. */
    GUARD_RETRIES(
            "fencing.guard.retries", Meter.Type.COUNTER, "Locks reacquired for a higher token", MeterTag.RESOURCE),
    /** Failed guard calls, by kind of failure. */
    GUARD_FAILURES("fencing.guard.failures", Meter.Type.COUNTER, "Failed guard calls", MeterTag.KIND),
    /** HTTP requests with an {@code Idempotency-Key}, by outcome. */
    GUARD_REQUESTS(
            "fencing.guard.requests",
            Meter.Type.COUNTER,
            "Requests with an Idempotency-Key",
            MeterTag.CONSUMER,
            MeterTag.OUTCOME),
    /** Database sessions that were ended because their transaction outlasted its lease. */
    GUARD_SESSIONS_ENDED(
            "fencing.guard.sessions.ended",
            Meter.Type.COUNTER,
            "Database sessions of earlier holders ended",
            MeterTag.RESOURCE),

    /** Triggers of a scheduled job on this instance, by outcome. */
    JOB_RUNS("reactive.lock.job.runs", Meter.Type.COUNTER, "Triggers of a job", MeterTag.NAME, MeterTag.OUTCOME),

    /** The end of a job's last successful run on any instance, in seconds since the epoch. */
    JOB_LAST_SUCCESS("reactive.lock.job.last.success", Meter.Type.GAUGE, "Time of a job's last success", MeterTag.NAME),

    /** When the first run after a job's last success is due, in seconds since the epoch. */
    JOB_DUE(
            "reactive.lock.job.due",
            Meter.Type.GAUGE,
            "Time at which a job is due after its last success",
            MeterTag.NAME);

    private final String name;
    private final Meter.Type type;
    private final String description;

    @SuppressWarnings("ImmutableEnumChecker") // never modified, and cloned before it is returned
    private final MeterTag[] tags;

    LockMeterDocumentation(String name, Meter.Type type, String description, MeterTag... tags) {
        this.name = name;
        this.type = type;
        this.description = description;
        this.tags = tags;
    }

    @Override
    public String getName() {
        return name;
    }

    @Override
    public Meter.Type getType() {
        return type;
    }

    @Override
    public KeyName[] getKeyNames() {
        return tags.clone();
    }

    @Override
    public @Nullable String getBaseUnit() {
        return this == JOB_LAST_SUCCESS || this == JOB_DUE ? "seconds" : null;
    }

    String description() {
        return description;
    }

    /** The tag keys. */
    public enum MeterTag implements KeyName {
        /** The group of the lock: {@code LockRequest.group()}. */
        LOCK("lock"),
        /** The resource name up to its first {@code :}, or {@code other}. */
        RESOURCE("resource"),
        /**
         * The outcome. For an acquire: {@code acquired}, {@code timeout}, {@code busy}, {@code error} or
         * {@code cancelled}. For a hold: {@code released}, {@code lost} or {@code dropped}. For a renewal:
         * {@code renewed}, {@code lost} or {@code failed}. For a request:
         * {@code FencingGuardObserver.RequestOutcome} in lower case. For a job: {@code LockObserver.JobOutcome} in lower
         * case.
         */
        OUTCOME("outcome"),
        /** The reason of a loss, in lower case: {@code LeaseLoss.Reason}. */
        REASON("reason"),
        /**
         * The kind of hand-off: {@code local} within the client, or {@code backend} through the backend's notification.
         * For a guard failure: {@code FencingGuardException.Kind} in lower case.
         */
        KIND("kind"),
        /** The scope of the keys of idempotent requests. */
        CONSUMER("consumer"),

        /** The lock name of a scheduled job. */
        NAME("name");

        private final String key;

        MeterTag(String key) {
            this.key = key;
        }

        @Override
        public String asString() {
            return key;
        }
    }
}
