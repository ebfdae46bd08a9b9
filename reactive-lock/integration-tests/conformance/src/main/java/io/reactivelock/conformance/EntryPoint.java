package io.reactivelock.conformance;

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
    SPRING_REACTIVE("Spring reactive"),
    SPRING_BLOCKING("Spring blocking"),
    QUARKUS_REACTIVE("Quarkus reactive"),
    QUARKUS_ORM("Quarkus ORM");

    private final String column;

    EntryPoint(String column) {
        this.column = column;
    }

    String column() {
        return column;
    }

    boolean isAnnotation() {
        return compareTo(SPRING_REACTIVE) >= 0;
    }
}
