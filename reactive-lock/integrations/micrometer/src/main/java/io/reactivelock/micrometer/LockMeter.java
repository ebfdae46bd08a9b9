package io.reactivelock.micrometer;

import java.util.List;

/** The name, the description and the tag keys of each meter. {@code docs/operate.md} explains them. */
enum LockMeter {
    ACQUIRE("reactive.lock.acquire", "Time from the subscription of an acquire to its end", "lock", "outcome"),
    HOLD("reactive.lock.hold", "Time for which a lease was held", "lock", "outcome"),
    LOST("reactive.lock.lost", "Leases lost before their release", "lock", "reason"),
    HANDOFFS("reactive.lock.handoffs", "Locks handed directly to a waiter on release", "lock", "kind"),
    HELD("reactive.lock.held", "Leases currently held", "lock"),
    WAITING("reactive.lock.waiting", "Acquires currently waiting", "lock"),
    RENEWALS("reactive.lock.renewals", "Lease renewals", "outcome"),
    RENEWAL_ROUND("reactive.lock.renewal.round", "Time from the start of a renewal round to its last reply"),
    GUARD_STALE("fencing.guard.stale", "Stale tokens rejected", "resource"),
    GUARD_ADVANCE("fencing.guard.advance", "Time to advance a fence", "resource"),
    GUARD_RETRIES("fencing.guard.retries", "Locks reacquired for a higher token", "resource"),
    GUARD_FAILURES("fencing.guard.failures", "Failed guard calls", "kind"),
    GUARD_REQUESTS("fencing.guard.requests", "Requests with an Idempotency-Key", "consumer", "outcome"),
    GUARD_SESSIONS_ENDED("fencing.guard.sessions.ended", "Database sessions of earlier holders ended", "resource"),
    JOB_RUNS("reactive.lock.job.runs", "Triggers of a job", "name", "outcome"),
    JOB_LAST_SUCCESS("reactive.lock.job.last.success", "Time of a job's last success", "name"),
    JOB_DUE("reactive.lock.job.due", "Time at which a job is due after its last success", "name");

    final String id;
    final String description;

    @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable
    final List<String> tagKeys;

    LockMeter(String id, String description, String... tagKeys) {
        this.id = id;
        this.description = description;
        this.tagKeys = List.of(tagKeys);
    }
}
