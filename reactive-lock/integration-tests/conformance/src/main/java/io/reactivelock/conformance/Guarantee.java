package io.reactivelock.conformance;

/** A row of the manual's table of guarantees. */
public enum Guarantee {
    EXCLUSION("Callers of one lock take turns, and time out if it stays busy"),
    STALE_HOLDER("A stale holder commits nothing, also after cleanup"),
    OUTER_LOCK("Every enclosing lock protects a write"),
    FRESH_READ("A holder reads the latest data"),
    REENTRANCY("A reentrant call shares its caller's lease"),
    ROLLBACK("Failed or cancelled work is rolled back"),
    LOSS("A lost lease fails the call, rolls back and stops its statement"),
    UNKNOWN_OUTCOME("A commit that may have succeeded is reported as unknown"),
    DEAD_CONNECTION("A dead connection ends the call"),
    PAUSED_HOLDER("A paused holder loses its row locks"),
    HIGHER_FENCE("A call recovers if the lock store has lost its tokens"),
    FAILED_ADVANCE("A failed advance fails the call and frees the lock"),
    LATE_STATEMENT("The work's connection accepts no late statement"),
    LOCK_IN_TRANSACTION("A lock inside a transaction is rejected"),
    ENFORCED_TABLE("An enforced table accepts only the holder's writes"),
    CONTEXT("The work keeps its caller's thread or context"),

    CACHED_ENTITY("Hibernate's second-level cache loses no update"),
    STARTUP("Startup needs no Redis, and no database unless it changes the schema"),
    MISSING_SCHEMA("A missing schema is reported at startup"),
    INVALID_ANNOTATION("An invalid annotation is reported at startup"),
    FENCING_REQUIRED("Required fencing rejects locked writes while the schema is missing"),
    READINESS("An outage of the lock store shows in the health check"),
    JOB_OUTAGE("A job waits for the lock store and the database"),
    SCHEDULE_OFF("With the schedule off, each direct call of a job runs");

    private final String text;

    Guarantee(String text) {
        this.text = text;
    }

    String text() {
        return text;
    }

    /** The guarantees from {@link #CACHED_ENTITY} on concern an application's framework, which a plain API lacks. */
    boolean appliesTo(EntryPoint entryPoint) {
        return entryPoint.isAnnotation() || compareTo(CACHED_ENTITY) < 0;
    }
}
