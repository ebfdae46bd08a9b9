package io.reactivelock.conformance;

import static io.reactivelock.conformance.EntryPoint.JDBC;
import static io.reactivelock.conformance.EntryPoint.JDBC_WITH_GUARD;
import static io.reactivelock.conformance.EntryPoint.MUTINY;
import static io.reactivelock.conformance.EntryPoint.MUTINY_WITH_LOCK;
import static io.reactivelock.conformance.EntryPoint.QUARKUS_ORM;
import static io.reactivelock.conformance.EntryPoint.QUARKUS_REACTIVE;
import static io.reactivelock.conformance.EntryPoint.REACTOR;
import static io.reactivelock.conformance.EntryPoint.REACTOR_WITH_LOCK;
import static io.reactivelock.conformance.EntryPoint.SPRING_BLOCKING;
import static io.reactivelock.conformance.EntryPoint.SPRING_JPA;
import static io.reactivelock.conformance.EntryPoint.VERTX;
import static io.reactivelock.conformance.EntryPoint.VERTX_WITH_LOCK;

import java.util.Set;

/**
 * A result in which some entry points deviate from a guarantee. It selects another expected result, and never skips a
 * scenario. Add one only if a framework forces it or a released program relies on it. Each has a note in the manual,
 * in this order and under this title.
 */
public enum Difference {
    CARRIED_LEASE(
            "Carried lease", Guarantee.FINISHED_LOCK, JDBC, JDBC_WITH_GUARD, SPRING_BLOCKING, SPRING_JPA, QUARKUS_ORM),
    NO_LEASE("No lease", Guarantee.REENTRANCY, VERTX),
    NO_CANCELLATION("No cancellation", Guarantee.ROLLBACK, VERTX, VERTX_WITH_LOCK),
    KEEPS_RESULT(
            "Late loss", Guarantee.UNKNOWN_OUTCOME, JDBC, JDBC_WITH_GUARD, SPRING_BLOCKING, SPRING_JPA, QUARKUS_ORM),
    NESTED_RELEASES(
            "Nested calls",
            Guarantee.SILENT_STORE,
            REACTOR_WITH_LOCK,
            VERTX_WITH_LOCK,
            MUTINY_WITH_LOCK,
            JDBC,
            JDBC_WITH_GUARD),
    ADVANCES_IN_WORK(
            "First statement",
            Set.of(Guarantee.HIGHER_FENCE, Guarantee.FAILED_ADVANCE),
            JDBC,
            SPRING_BLOCKING,
            SPRING_JPA,
            QUARKUS_ORM),
    RETRIES_ADVANCE("Retry", Guarantee.FAILED_ADVANCE, JDBC_WITH_GUARD),
    OWN_TRANSACTION(
            "Own transaction",
            Guarantee.LOCK_IN_TRANSACTION,
            REACTOR,
            REACTOR_WITH_LOCK,
            VERTX,
            VERTX_WITH_LOCK,
            MUTINY,
            MUTINY_WITH_LOCK),
    REJECTED("Rejected", Guarantee.LOCK_IN_TRANSACTION, JDBC, JDBC_WITH_GUARD),
    FIRST_LOCK("First lock", Guarantee.LOCK_IN_TRANSACTION, QUARKUS_REACTIVE),
    POOL_SIZE("Pool size", Guarantee.JOINED_TRANSACTION, QUARKUS_ORM),
    DETACHED_ENTITY("Detached entity", Guarantee.EARLIER_ENTITY, QUARKUS_REACTIVE),
    STORE_IN_READINESS("Readiness", Guarantee.READINESS, QUARKUS_REACTIVE, QUARKUS_ORM);

    private final String title;

    @SuppressWarnings("ImmutableEnumChecker") // Set.of is immutable
    private final Set<Guarantee> guarantees;

    @SuppressWarnings("ImmutableEnumChecker") // Set.of is immutable
    private final Set<EntryPoint> entryPoints;

    Difference(String title, Guarantee guarantee, EntryPoint... entryPoints) {
        this(title, Set.of(guarantee), entryPoints);
    }

    Difference(String title, Set<Guarantee> guarantees, EntryPoint... entryPoints) {
        this.title = title;
        this.guarantees = guarantees;
        this.entryPoints = Set.of(entryPoints);
    }

    String title() {
        return title;
    }

    Set<Guarantee> guarantees() {
        return guarantees;
    }

    Set<EntryPoint> entryPoints() {
        return entryPoints;
    }
}
