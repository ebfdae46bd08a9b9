package io.reactivelock.spring.internal.pools;

/** Whether the writes of a holder through one pool are checked, and the remedy if they are not. */
public enum PoolState {
    FENCED("writes are checked"),
    UNASKED("it is asked at its first use under a lock, and is fenced if its database has the guard's schema"),
    REPLICA("it is read-only, so a read under a lock waits until it has caught up with its primary"),
    LONE_REPLICA(
            "it is read-only, and no fenced pool leads to a database of the same name, so a read under a lock can be"
                    + " outdated; send locked reads to the primary"),
    NO_SCHEMA("its database lacks the guard's schema; run fencing_guard.sql there, or set"
            + " reactive-lock.initialize-schema=always for the primary pool and its tenants"),
    NO_RIGHT("its login may not use the guard; grant it the rights on the guard's table and routines"),
    OTHER_PRODUCT("the guard needs PostgreSQL, MySQL or MariaDB"),
    EXCLUDED("reactive-lock.fencing.exclude names it"),
    TURNED_OFF("reactive-lock.fencing.connections is false, so a lock only advances the fence"),
    JTA("a JTA transaction commits past the fence; write with JdbcFencingGuard.write, or call JdbcFencingGuard.check in"
            + " the transaction"),
    FINAL_CLASS("no proxy can extend its class; declare the bean with the type DataSource or ConnectionFactory"),
    TOO_EARLY(
            "it was created before the post-processors; inject an ObjectProvider into the post-processor that needs it"),
    HIDDEN("its pool is out of the starter's reach; declare that pool as a bean");

    private final String explanation;

    PoolState(String explanation) {
        this.explanation = explanation;
    }

    public String explanation() {
        return explanation;
    }

    /** A schema can be created, a right granted, and a replica promoted, while the application runs. */
    public boolean mayChange() {
        return this == UNASKED || this == NO_SCHEMA || this == NO_RIGHT || isReplica();
    }

    public boolean isReplica() {
        return this == REPLICA || this == LONE_REPLICA;
    }

    /** Tells whether the application has chosen this state, or loses nothing by it. */
    public boolean isHarmless() {
        return this == FENCED || this == UNASKED || this == REPLICA || this == EXCLUDED || this == TURNED_OFF;
    }
}
