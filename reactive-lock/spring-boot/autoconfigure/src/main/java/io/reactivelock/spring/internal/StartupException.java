package io.reactivelock.spring.internal;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.diagnostics.FailureAnalysis;

/** Exception for a server or setting that prevents startup. It carries the text of the failure analysis. */
public class StartupException extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    private static final String IN_A_TEST =
            " In a test, do not use @AutoConfigureTestDatabase or an embedded database; reactive-lock.store=memory"
                    + " needs no database for the locks.";
    private static final String WITHOUT_GUARD =
            " To run without a guard, set fenced = FALSE on the locked methods, and remove"
                    + " @Fenced and reactive-lock.fencing.enforce.";

    private final String description;
    private final String action;

    /**
     * @param description the reason, as a sentence
     * @param action the suggested fix, as a sentence
     */
    public StartupException(String description, String action) {
        this(description, description, action, null);
    }

    protected StartupException(String message, String description, String action, @Nullable Throwable cause) {
        super(message, cause);
        this.description = description;
        this.action = action;
    }

    /** Reports a mistake whose message names the property and the fix. */
    public static StartupException ofProperty(IllegalArgumentException mistake) {
        String message = String.valueOf(mistake.getMessage());
        return new StartupException(message, "Update your application's configuration.");
    }

    public static StartupException unreachable(String reason, @Nullable Throwable cause) {
        String message = "the lock backend is unreachable: " + reason;
        return new StartupException(
                message,
                "The application requires its locks at startup (reactive-lock.warm-up=required), but " + message + ".",
                "Check that Redis is running, and check the address, user and password in spring.data.redis.* or"
                        + " reactive-lock.redis.url. For locks in a database, check the server, and spring.r2dbc.* or"
                        + " spring.datasource.*. To"
                        + " start anyway and connect later, set reactive-lock.warm-up=on. On a slow network, raise"
                        + " reactive-lock.warm-up-timeout.",
                cause);
    }

    /**
     * Explains that the lock backend does not support the pool's database.
     *
     * @param wanted the database that the backend needs
     * @param id its name in the backend's artifact
     */
    public static StartupException otherDatabaseForLocks(String wanted, String id, String database) {
        return unsupported(
                "the lock backend requires " + wanted + ", but the ConnectionFactory is for " + database,
                "Keep only the artifact for your database on the class path: reactive-lock-postgresql, or"
                        + " reactive-lock-mysql for MySQL and MariaDB. To keep the locks elsewhere, remove"
                        + " reactive-lock-" + id + ". Otherwise, check spring.r2dbc.url." + IN_A_TEST);
    }

    public static StartupException otherDatabaseForGuard(String database) {
        return unsupported(
                "the fencing guard requires PostgreSQL, MySQL or MariaDB, but the ConnectionFactory is for " + database,
                "Point spring.r2dbc.url at one of these databases." + IN_A_TEST + WITHOUT_GUARD);
    }

    public static StartupException noMySqlGuard(String database) {
        String message = "the fencing guard for " + database + " is not on the class path";
        return new StartupException(
                message + "; add the dependency io.reactivelock:fencing-guard-mysql",
                "The application uses a guard, but " + message + ".",
                "Add the dependency io.reactivelock:fencing-guard-mysql." + WITHOUT_GUARD,
                null);
    }

    private static StartupException unsupported(String message, String action) {
        return new StartupException(message, "Unsupported database: " + message + ".", action, null);
    }

    public FailureAnalysis analysis() {
        return new FailureAnalysis(description, action, this);
    }
}
