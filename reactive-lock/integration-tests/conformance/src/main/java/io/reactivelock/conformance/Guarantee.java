package io.reactivelock.conformance;

/** An entry on the manual's page of guarantees. */
public enum Guarantee {
    EXCLUSION("Callers of one lock take turns, and time out if it stays busy"),
    STALE_HOLDER("A stale holder commits nothing, also after cleanup"),
    OUTER_LOCK("Every enclosing lock protects a write"),
    FINISHED_LOCK("A task with its own lock does not depend on the finished call that started it"),
    MANY_LOCKS("A call that takes 100 locks at once needs at most eight round trips to the database"),
    SHARED_LEASE("Holders of a permit or a read lock do not make each other stale"),
    WRITE_LOCK("A write lock, or all permits, fences off earlier readers and writers"),
    FRESH_READ("A holder reads the latest data"),
    REENTRANCY("A reentrant call shares its caller's lease"),
    ROLLBACK("Failed or cancelled work is rolled back"),
    LOSS("A lost lease fails the call, rolls back and stops its statement"),
    UNKNOWN_OUTCOME("A commit that may have succeeded is reported as unknown"),
    SILENT_STORE("A committed call returns within its wait time if the lock store is silent"),
    DEAD_CONNECTION("A dead connection ends the call"),
    PAUSED_HOLDER("A paused holder loses its row locks"),
    HIGHER_FENCE("A call recovers if the lock store has lost its tokens"),
    FAILED_ADVANCE("A failed advance fails the call and frees the lock"),
    STRICT_DEFAULT("Locked calls succeed on a database that defaults to SERIALIZABLE, and run at that level"),
    LATE_STATEMENT("Nothing is written through the work's connection or lease after the call"),
    LOCK_IN_TRANSACTION("A lock inside a transaction lasts until that transaction ends"),
    ENFORCED_TABLE("An enforced table accepts only the holder's writes"),
    CONTEXT("The work keeps its caller's thread or context"),

    JOINED_TRANSACTION("Such a transaction is fenced, uses no old snapshot, and starves no holder", Contract.JOINING),
    EARLIER_ENTITY("Saving an entity from before the lock loses no update", Contract.ENTITIES),
    CACHED_ENTITY("A holder bypasses Hibernate's second-level cache, unless it asks for it", Contract.ENTITIES),
    STARTUP("Startup needs neither Redis nor the database", Contract.FRAMEWORK),
    MISSING_SCHEMA("Startup fails if the schema is missing and may not be created", Contract.FRAMEWORK),
    INVALID_LEASE_TIME("A lease time that the store rejects fails startup", Contract.FRAMEWORK),
    FENCING_REQUIRED("Locked writes fail while the schema is missing", Contract.FRAMEWORK),
    READINESS("An outage of the lock store shows in the health check", Contract.FRAMEWORK),
    JOB_OUTAGE("A job waits for the lock store and the database", Contract.FRAMEWORK),
    SCHEDULE_OFF("If a job's schedule is disabled, its method runs each time you call it", Contract.FRAMEWORK);

    private final String text;
    private final Contract contract;

    Guarantee(String text) {
        this(text, Contract.WRITES);
    }

    Guarantee(String text, Contract contract) {
        this.text = text;
        this.contract = contract;
    }

    String text() {
        return text;
    }

    boolean appliesTo(EntryPoint entryPoint) {
        return entryPoint.runs(contract);
    }
}
