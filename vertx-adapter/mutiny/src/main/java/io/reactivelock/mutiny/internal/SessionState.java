package io.reactivelock.mutiny.internal;

/** The state of the Hibernate Reactive sessions on a Vert.x context. If they differ, the last constant applies. */
public enum SessionState {
    NONE,

    /** A session has no transaction, but keeps its connection until it is closed. */
    OPEN,

    /** A transaction can no longer commit, as under {@code @TestReactiveTransaction}. */
    ROLLBACK_ONLY,

    TRANSACTION;

    /**
     * Explains {@link #OPEN}. The guard cannot free that connection: closing the session would detach its entities, and
     * another branch of the request may be using it.
     */
    public static final String OPEN_SESSION_ADVICE = "a Hibernate session is open, for example after a Panache query."
            + " That session holds a connection while the guard waits for another, so concurrent requests can deadlock"
            + " the pool. Move the query into the locked transaction, or wrap only the query in Panache.withSession";

    /** The property of a guarded session that has a list of its resource, and its token's value and holder. */
    public static final String GRANT = "io.reactivelock.grant";

    public boolean hasTransaction() {
        return this == ROLLBACK_ONLY || this == TRANSACTION;
    }
}
