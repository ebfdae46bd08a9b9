package io.reactivelock.spring.internal.databases;

import io.r2dbc.spi.R2dbcException;
import io.reactivelock.LockBackendException;
import io.reactivelock.shared.internal.FailureReason;
import io.reactivelock.shared.internal.Resources;
import io.reactivelock.shared.internal.framework.StartupChecks;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spring.internal.OptionalClasses;
import io.reactivelock.spring.internal.StartupException;
import io.reactivelock.sql.internal.pools.SqlFirewall;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.diagnostics.FailureAnalysis;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * The library's two SQL schemas, with their startup checks and failure analysis. The class path may have only the lock
 * backend or only the guard, so no method uses both.
 */
public enum SqlSchema {
    LOCKS("the locks", "io/reactivelock/%s/reactive_lock.sql", "reactive-lock-%s"),
    GUARD("the fencing guard", "io/reactivelock/fencing/%s/fencing_guard.sql", "fencing-guard-%s");

    /** The logger name must not change, because applications may configure it. */
    private static final Logger LOG = Loggers.getLogger("io.reactivelock.spring.client.SqlSchema");

    /** Codes for an undefined column: PostgreSQL's SQLSTATE, then MySQL's error number, as in the sets below. */
    private static final Set<String> UNDEFINED_COLUMN = Set.of("42703", "1054");

    /** Codes for an undefined table, and an undefined function or procedure. */
    private static final Set<String> UNDEFINED = Set.of("42P01", "42883", "1146", "1305");

    /** Codes for a missing privilege, including the custom SQLSTATEs for "not the owner" on PostgreSQL. */
    private static final Set<String> FORBIDDEN = Set.of("42501", "FG009", "RL003", "1044", "1142", "1227", "1370");

    private static final String WITHOUT_FIREWALL = "Remove the wall filter from the pool that holds the locks and from"
            + " each pool that locked code writes to. Other pools can keep it.";

    private static final boolean HAS_R2DBC = OptionalClasses.has("io.r2dbc.spi.R2dbcException");

    private final String owner;

    private final String script;
    private final String artifact;

    /**
     * In the last two parameters, {@code %s} stands for {@link SqlDatabase#id()}.
     *
     * @param owner the part of the library that needs the schema
     *
     * @param script the resource that creates the schema, which Flyway and Liquibase can also run
     * @param artifact the artifact that contains the script
     */
    SqlSchema(String owner, String script, String artifact) {
        this.owner = owner;

        this.script = script;
        this.artifact = artifact;
    }

    public String script(SqlDatabase database) {
        return script.formatted(database.id());
    }

    /** Returns the schema's main table, which is also the name of its script. */
    String table() {
        return this == LOCKS ? "reactive_lock" : "fencing_guard";
    }

    /** Reads the scripts that create the whole schema, in their order. */
    List<String> readScripts(SqlDatabase database) {
        List<String> suffixes = this == LOCKS && database == SqlDatabase.MYSQL
                ? List.of(".sql", "_permits.sql", "_notes.sql", "_revoke.sql")
                : List.of(".sql");
        return suffixes.stream()
                .map(suffix -> script(database).replace(".sql", suffix))
                .map(name -> Resources.text(SqlSchema.class.getClassLoader().getResourceAsStream(name), name))
                .toList();
    }

    private String artifact(SqlDatabase database) {
        return artifact.formatted(database.id()) + (this == GUARD && database == SqlDatabase.MYSQL ? "-sql" : "");
    }

    /** Marks a failure to create the lock schema, so that its message says so and {@link #analyze} recognises it. */
    public static Mono<Void> creatingForLocks(Mono<Void> createSchema) {
        return createSchema.onErrorMap(
                LockBackendException.class,
                failure -> FailureReason.SCHEMA_NOT_CREATED.attachTo(new LockBackendException(
                        "", failure.kind(), "createSchema: " + failure.getMessage(), failure.getCause())));
    }

    /** Fails if any part of the lock schema is missing. */
    public static Mono<Void> requireForLocks(LockBackend backend) {
        return StartupChecks.probeLockSchema(backend)
                .onErrorResume(failure -> !LOCKS.isMissing(failure) && !SqlFirewall.hasCaused(failure), LOCKS::warn)
                .onErrorMap(
                        SqlFirewall::hasCaused,
                        failure -> new StartupException(
                                "The DataSource rejects the lock store's SQL: " + failure.getMessage() + ".",
                                WITHOUT_FIREWALL));
    }

    /**
     * Fails if the guard's schema or the triggers of an enforced table are absent or outdated, so that a rolling
     * deployment keeps its working instances.
     */
    public static Mono<Void> requireForGuard(Mono<Void> verifySchema) {
        return verifySchema.onErrorResume(failure -> !failsEveryWrite(failure), GUARD::warn);
    }

    /** Returns whether a check of the guard's schema has found a fault that does not pass by itself. */
    public static boolean failsEveryWrite(Throwable failure) {
        return GUARD.isMissing(failure)
                || failure instanceof StartupException
                || FailureReason.SEVERAL_GUARDS.isOf(failure)
                || FailureReason.ENFORCED_TRIGGERS_BROKEN.isOf(failure)
                || (FailureReason.SCHEMA_NOT_CREATED.isOf(failure) && isForbidden(failure));
    }

    /** Returns whether the user lacks a privilege. */
    static boolean isForbidden(Throwable failure) {
        return FORBIDDEN.contains(code(failure));
    }

    /** Returns whether MySQL has denied access to an object, which it does before it looks whether that exists. */
    public static boolean mayHideMissingObject(Throwable failure) {
        return isFromMySql(failure) && isForbidden(failure);
    }

    /** Logs a failed check instead of failing startup, because the database may recover a moment later. */
    private Mono<Void> warn(Throwable failure) {
        return Mono.fromRunnable(
                () -> LOG.warn("Could not verify the schema of " + owner + ": " + failure.getMessage()));
    }

    /** Returns whether a part of the schema is missing, which its script would create. */
    public boolean isMissing(Throwable failure) {
        if (this == GUARD) {
            return StartupChecks.lacksGuardSchema(failure);
        }
        String code = code(failure);
        return failure instanceof LockBackendException && (UNDEFINED.contains(code) || UNDEFINED_COLUMN.contains(code));
    }

    /** Explains a schema that is missing or could not be created. Returns null for any other error. */
    public @Nullable FailureAnalysis analyze(Throwable failure) {
        SqlDatabase database = isFromMySql(failure) ? SqlDatabase.MYSQL : SqlDatabase.POSTGRESQL;

        String runAsOwner = "Let Flyway, Liquibase or an SQL client run the resource " + script(database) + " of "
                + artifact(database) + " as the owner of the schema";
        if (isMissing(failure)) {
            return new FailureAnalysis(
                    "The schema of " + owner + " is missing or outdated: " + failure.getMessage() + ".",
                    runAsOwner + ". With reactive-lock.initialize-schema at its default, the starter does that"
                            + " for the primary database, except for a lock backend that you define.",
                    failure);
        }
        if (FailureReason.ENFORCED_TRIGGERS_BROKEN.isOf(failure)) {
            return new FailureAnalysis(
                    "An enforced table rejects every write: " + failure.getMessage() + ".",
                    "List the table in reactive-lock.fencing.enforce, which replaces its triggers, or call enforce as its"
                            + " owner.",
                    failure);
        }
        if (FailureReason.SEVERAL_GUARDS.isOf(failure)) {
            return new FailureAnalysis(failure.getMessage() + ".", "Keep one guard for all tenants.", failure);
        }
        if (FailureReason.SCHEMA_NOT_CREATED.isOf(failure) && isForbidden(failure)) {
            return new FailureAnalysis(
                    "The schema of " + owner + " is missing or outdated, and the application's database user may not"
                            + " create it: " + failure.getMessage() + ".",
                    runAsOwner
                            + (this == GUARD
                                    ? ". A method that protects no SQL data can have fenced = FALSE instead."
                                    : "."),
                    failure);
        }
        return FailureReason.SCHEMA_NOT_CREATED.isOf(failure)
                ? new FailureAnalysis(
                        "The schema of " + owner + " could not be created: " + failure.getMessage() + ".",
                        SqlFirewall.hasCaused(failure)
                                ? WITHOUT_FIREWALL
                                : "Check that the server is running, and check the address, database, user and password"
                                        + " in spring.r2dbc.* or spring.datasource.*.",
                        failure)
                : null;
    }

    /** Returns MySQL's error number, because its SQLSTATEs are too coarse, or else the SQLSTATE. */
    private static String code(Throwable failure) {
        SQLException error = serverError(failure);
        if (error == null) {
            return "";
        }
        return isFromMySql(failure)
                ? Integer.toString(error.getErrorCode())
                : Objects.toString(error.getSQLState(), "");
    }

    /**
     * Infers the database from a failure. Only MySQL has error numbers. Of the failures without a server error, only
     * disabled triggers are reported on PostgreSQL.
     */
    private static boolean isFromMySql(Throwable failure) {
        SQLException error = serverError(failure);
        return failure.getCause() == null
                ? !FailureReason.FENCE_TRIGGERS_OFF.isOf(failure)
                : error != null && error.getErrorCode() > 0;
    }

    /** Returns the server's error as an {@link SQLException}, for both JDBC and R2DBC. */
    private static @Nullable SQLException serverError(Throwable failure) {
        if (failure.getCause() instanceof SQLException error) {
            return error;
        }
        return HAS_R2DBC && failure.getCause() instanceof R2dbcException error
                ? new SQLException(error.getMessage(), error.getSqlState(), error.getErrorCode())
                : null;
    }
}
