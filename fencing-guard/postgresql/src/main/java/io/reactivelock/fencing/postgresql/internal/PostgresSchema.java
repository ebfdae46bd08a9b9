package io.reactivelock.fencing.postgresql.internal;

import io.reactivelock.shared.internal.Resources;

/** Reads {@code fencing_guard.sql} from the class path. The first use in a JVM blocks while it does so. */
public final class PostgresSchema {
    private static final String PATH = "/io/reactivelock/fencing/postgresql/fencing_guard.sql";

    /** Creates the tables and functions in one statement. */
    public static final String SCRIPT = Resources.text(PostgresSchema.class.getResourceAsStream(PATH), PATH);

    private PostgresSchema() {}
}
