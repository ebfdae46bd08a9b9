package io.reactivelock.spring.client;

import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.R2dbcException;
import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.postgresql.PostgresLockBackend;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.diagnostics.FailureAnalysis;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * The two PostgreSQL schemas of this library, with their startup checks and the explanation of their errors. An
 * application may have the classes of only one, so each method uses either the lock backend or the guard.
 */
enum PostgresSchema {
    LOCKS(
            "the locks",
            "reactive-lock.postgresql.initialize-schema",
            "io/reactivelock/postgresql/reactive_lock.sql",
            "reactive-lock-postgresql"),
    GUARD(
            "the fencing guard",
            "reactive-lock.fencing.initialize-schema",
            "io/reactivelock/fencing/postgresql/fencing_guard.sql",
            "fencing-guard-postgresql");

    private static final Logger LOG = Loggers.getLogger(PostgresSchema.class);

    private static final String UNDEFINED_COLUMN = "42703";

    /** SQLSTATEs for an undefined table and an undefined function. */
    private static final Set<String> UNDEFINED = Set.of("42P01", "42883");

    /** SQLSTATEs for a missing privilege, and each schema's own state for "not the owner". */
    private static final Set<String> FORBIDDEN = Set.of("42501", "FG009", "RL003");

    private final String owner;
    private final String property;
    private final String script;
    private final String artifact;

    /**
     * @param owner the part of the library that needs the schema
     * @param property the property that creates the schema
     * @param script the resource that creates the schema, which Flyway and Liquibase can also run
     * @param artifact the artifact that contains the script
     */
    PostgresSchema(String owner, String property, String script, String artifact) {
        this.owner = owner;
        this.property = property;
        this.script = script;
        this.artifact = artifact;
    }

    String script() {
        return script;
    }

    static boolean isPostgres(ConnectionFactory pool) {
        return pool.getMetadata().getName().equals("PostgreSQL");
    }

    /** Returns the pool if it connects to PostgreSQL, and throws otherwise. */
    static ConnectionFactory requirePostgres(String wanted, ConnectionFactory pool) {
        if (!isPostgres(pool)) {
            throw StartupException.notPostgres(wanted, pool.getMetadata().getName());
        }
        return pool;
    }

    /** Fails if any part of the lock schema is missing. */
    static Mono<Void> requireForLocks(PostgresLockBackend backend) {
        // Releases nothing, because no lease has this holder.
        return backend.release("reactive-lock:schema", new Holder(0, 0))
                .then()
                .onErrorResume(failure -> !LOCKS.isMissing(failure), LOCKS::warn);
    }

    /** Fails if the guard's schema is absent. */
    static Mono<Void> requireForGuard(R2dbcFencingGuard guard) {
        // Deferred, because a mock in the application's test returns null.
        return Mono.defer(guard::verifySchema).onErrorResume(failure -> !isGuardAbsent(failure), GUARD::warn);
    }

    /** Emits whether the guard's schema exists, in any version. Fails if the database does not reply. */
    static Mono<Boolean> existsForGuard(R2dbcFencingGuard guard) {
        return guard.verifySchema()
                .thenReturn(true)
                .onErrorResume(GUARD::isMissing, failure -> Mono.just(!isGuardAbsent(failure)));
    }

    /** Only logs the error of a check, because the database may recover a moment later. */
    private Mono<Void> warn(Throwable failure) {
        return Mono.fromRunnable(
                () -> LOG.warn("Could not verify the schema of " + owner + ": " + failure.getMessage()));
    }

    /** Returns whether a part of the schema is missing. The guard's message then mentions createSchema(). */
    boolean isMissing(Throwable failure) {
        String state = sqlState(failure);
        if (this == LOCKS) {
            return failure instanceof LockBackendException
                    && (UNDEFINED.contains(state) || state.equals(UNDEFINED_COLUMN));
        }
        return failure instanceof FencingGuardException
                && UNDEFINED.contains(state)
                && String.valueOf(failure.getMessage()).contains("createSchema()");
    }

    /** Returns whether the guard's main table is missing. All other object names start with {@code fencing_guard_}. */
    private static boolean isGuardAbsent(Throwable failure) {
        return GUARD.isMissing(failure) && !String.valueOf(failure.getMessage()).contains("fencing_guard_");
    }

    /** Explains a schema that is missing or could not be created. Returns null for any other error. */
    @Nullable
    FailureAnalysis analyze(Throwable failure) {
        String byTheOwner = "let Flyway, Liquibase or psql run the resource " + script + " of " + artifact
                + " as the owner of the schema";
        if (isMissing(failure)) {
            return new FailureAnalysis(
                    "The schema of " + owner + " is missing or outdated: " + failure.getMessage() + ".",
                    "Set reactive-lock.initialize-schema=always, or " + byTheOwner + ".",
                    failure);
        }
        if (FORBIDDEN.contains(sqlState(failure))) {
            return new FailureAnalysis(
                    "The application's database user lacks a permission for the schema of " + owner + ": "
                            + failure.getMessage() + ".",
                    "Set " + property + "=never, and " + byTheOwner + ".",
                    failure);
        }
        return String.valueOf(failure.getMessage()).contains("createSchema")
                ? new FailureAnalysis(
                        "The schema of " + owner + " could not be created: " + failure.getMessage() + ".",
                        "Check that PostgreSQL is running, and check the address, database, user and password in"
                                + " spring.r2dbc.*.",
                        failure)
                : null;
    }

    private static String sqlState(Throwable failure) {
        return failure.getCause() instanceof R2dbcException reply ? Objects.toString(reply.getSqlState(), "") : "";
    }
}
