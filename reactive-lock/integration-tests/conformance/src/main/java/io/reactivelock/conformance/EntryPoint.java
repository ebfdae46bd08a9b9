package io.reactivelock.conformance;

import java.util.EnumSet;
import java.util.Set;

/** A way into the library. The forms of one API share a column in the manual. */
public enum EntryPoint {
    /** {@code lockAndWrite}, or {@code lockAllAndWrite} for several locks. */
    REACTOR("Reactor"),
    /** {@code write} inside {@code withLock}. */
    REACTOR_WITH_LOCK("Reactor"),
    VERTX("Vert.x"),
    VERTX_WITH_LOCK("Vert.x"),
    MUTINY("Mutiny"),
    MUTINY_WITH_LOCK("Mutiny"),
    /** A plain blocking client and the guard's {@code DataSource}, which advances with the first statement. */
    JDBC("JDBC"),
    /** A blocking client with a guard, which advances before the work. */
    JDBC_WITH_GUARD("JDBC"),
    SPRING_REACTIVE("Spring reactive", Contract.JOINING, Contract.FRAMEWORK),
    SPRING_BLOCKING("Spring blocking", Contract.JOINING, Contract.FRAMEWORK),
    /** Hibernate with open-in-view and a second-level cache. */
    SPRING_JPA("Spring blocking", Contract.JOINING, Contract.ENTITIES),
    QUARKUS_REACTIVE("Quarkus reactive", Contract.ENTITIES, Contract.FRAMEWORK),
    QUARKUS_ORM("Quarkus ORM", Contract.JOINING, Contract.ENTITIES, Contract.FRAMEWORK);

    private final String column;

    @SuppressWarnings("ImmutableEnumChecker") // it is never changed
    private final Set<Contract> contracts;

    EntryPoint(String column, Contract... further) {
        this.column = column;
        this.contracts = EnumSet.of(Contract.WRITES, further);
    }

    String column() {
        return column;
    }

    boolean runs(Contract contract) {
        return contracts.contains(contract);
    }

    /** Returns whether this form takes several locks in one call, and not with one nested call for each. */
    boolean locksAllAtOnce() {
        return switch (this) {
            case REACTOR, VERTX, MUTINY, SPRING_REACTIVE, SPRING_BLOCKING, SPRING_JPA, QUARKUS_REACTIVE, QUARKUS_ORM ->
                true;
            case REACTOR_WITH_LOCK, VERTX_WITH_LOCK, MUTINY_WITH_LOCK, JDBC, JDBC_WITH_GUARD -> false;
        };
    }
}
