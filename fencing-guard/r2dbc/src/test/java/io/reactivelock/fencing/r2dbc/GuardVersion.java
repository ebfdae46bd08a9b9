package io.reactivelock.fencing.r2dbc;

import io.reactivelock.testservers.internal.ReleasedSql;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The SQL that an instance of each version runs when it starts. A test with a released version needs the tag
 * {@code full} or {@code nightly}, because that SQL comes from the git history.
 */
enum GuardVersion {
    FIRST("f91fa14"),
    SECOND("a3dccaf"),
    THIRD("d148ab53"),
    FOURTH("0e56bb1b"),
    FIFTH("3aca48cd"),
    SIXTH("1409573e"),
    SEVENTH("ed47761a"),
    EIGHTH("79076176"),
    NINTH("3f4ea31e"),
    TENTH("ee40f955"),
    ELEVENTH("e20dd244"),
    PREVIOUS(ReleasedSql.PREVIOUS),
    CURRENT(null);

    private static final String RESOURCE = "/io/reactivelock/fencing/postgresql/fencing_guard.sql";

    private final @Nullable String commit;

    GuardVersion(@Nullable String commit) {
        this.commit = commit;
    }

    /** Starts one instance of each version, in order. Spaces separate the version names. */
    static void startAll(String names, Database database) {
        for (String name : names.split(" ", -1)) {
            valueOf(name).start(database);
        }
    }

    /** Parallel tests queue for the script's advisory lock, which can take longer than its default of five seconds. */
    void start(Database database) {
        String script = commit == null ? currentScript() : ReleasedSql.postgresGuard(commit);
        database.execute("SET LOCAL lock_timeout = '2min';\n" + script);
    }

    static String currentScript() {
        try (InputStream sql = Objects.requireNonNull(GuardVersion.class.getResourceAsStream(RESOURCE), RESOURCE)) {
            return new String(sql.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
