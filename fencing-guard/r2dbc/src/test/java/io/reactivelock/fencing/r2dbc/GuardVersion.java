package io.reactivelock.fencing.r2dbc;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;

/** The SQL that an instance of each version runs when it starts. */
enum GuardVersion {
    FIRST("/released/fencing_guard-f91fa14.sql"),
    SECOND("/released/fencing_guard-a3dccaf.sql"),
    THIRD("/released/fencing_guard-d148ab53.sql"),
    FOURTH("/released/fencing_guard-0e56bb1b.sql"),
    FIFTH("/released/fencing_guard-3aca48cd.sql"),
    SIXTH("/released/fencing_guard-1409573e.sql"),
    SEVENTH("/released/fencing_guard-ed47761a.sql"),
    EIGHTH("/released/fencing_guard-79076176.sql"),
    NINTH("/released/fencing_guard-3f4ea31e.sql"),
    CURRENT("/io/reactivelock/fencing/postgresql/fencing_guard.sql");

    private final String resource;

    GuardVersion(String resource) {
        this.resource = resource;
    }

    /** Starts one instance of each version, in order. Spaces separate the version names. */
    static void startAll(String names, Database database) {
        for (String name : names.split(" ", -1)) {
            valueOf(name).start(database);
        }
    }

    /** Parallel tests queue for the script's advisory lock, which can take longer than its default of five seconds. */
    void start(Database database) {
        try (InputStream sql = Objects.requireNonNull(GuardVersion.class.getResourceAsStream(resource), resource)) {
            database.execute(
                    "SET LOCAL lock_timeout = '2min';\n" + new String(sql.readAllBytes(), StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
