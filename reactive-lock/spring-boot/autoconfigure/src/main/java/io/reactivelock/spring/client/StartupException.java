package io.reactivelock.spring.client;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.diagnostics.FailureAnalysis;

/** Exception for a server or setting that prevents startup. It carries the text of the failure analysis. */
final class StartupException extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    private final String description;
    private final String action;

    /**
     * @param description the reason, as a sentence
     * @param action the remedy, as a sentence
     */
    StartupException(String description, String action) {
        this(description, description, action, null);
    }

    private StartupException(String message, String description, String action, @Nullable Throwable cause) {
        super(message, cause);
        this.description = description;
        this.action = action;
    }

    static StartupException unreachable(String reason, @Nullable Throwable cause) {
        String message = "the lock backend is unreachable: " + reason;
        return new StartupException(
                message,
                "The application requires its locks at startup (reactive-lock.warm-up=required), but " + message + ".",
                "Check that Redis is running, and check the address, user and password in spring.data.redis.* or"
                        + " reactive-lock.redis.url. For locks in PostgreSQL, check the server and spring.r2dbc.*. To"
                        + " start anyway and connect later, set reactive-lock.warm-up=on. On a slow network, raise"
                        + " reactive-lock.warm-up-timeout.",
                cause);
    }

    static StartupException notPostgres(String wanted, String database) {
        String message = wanted + " requires PostgreSQL, but the ConnectionFactory is for " + database;
        return new StartupException(
                message,
                "Unsupported database: " + message + ".",
                "Point spring.r2dbc.url at PostgreSQL 13 or newer. In a test, do not use @AutoConfigureTestDatabase or"
                        + " an embedded database. To run without a guard, remove @Fenced, reactive-lock.fencing.enforce"
                        + " and reactive-lock.fencing.initialize-schema; reactive-lock.fencing.enabled=false disables"
                        + " it. To keep the locks elsewhere, remove reactive-lock-postgresql from the class path.",
                null);
    }

    FailureAnalysis analysis() {
        return new FailureAnalysis(description, action, this);
    }
}
