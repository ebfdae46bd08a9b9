package io.reactivelock.quarkus.internal;

import io.reactivelock.LockClient;
import io.reactivelock.blocking.internal.BlockingCalls;
import io.reactivelock.quarkus.Locked;
import io.reactivelock.spi.LockBackend;
import jakarta.annotation.Priority;
import jakarta.enterprise.event.Observes;
import jakarta.enterprise.event.Startup;
import jakarta.enterprise.inject.Instance;
import jakarta.inject.Singleton;
import reactor.util.Logger;
import reactor.util.Loggers;

/** Prepares the guards, the client and the locked methods at startup. */
@Singleton
class Lifecycle {
    /** Precedes the scheduler, which starts at priority 0. Each {@code migrate-at-start} has run by then. */
    static final int PRIORITY = -10;

    private static final Logger LOG = Loggers.getLogger(Locked.class);

    private final Settings settings;
    private final LockUsage usage;
    private final Instance<LockClient> locks;

    Lifecycle(Settings settings, LockUsage usage, Instance<LockClient> locks) {
        this.settings = settings;
        this.usage = usage;
        this.locks = locks;
    }

    void start(
            @Observes @Priority(PRIORITY) Startup event,
            Schemas schemas,
            LockedCalls calls,
            Instance<LockBackend> backend) {
        if (schemas.fencePools().isEmpty() && !settings.enforcedTables.isEmpty()) {
            throw new IllegalStateException(Settings.ENFORCE + "* needs an active default datasource");
        }
        if (usage.needsClient()) {
            BlockingCalls.awaitUninterruptibly(locks.get()
                    .connect()
                    .timeout(settings.warmUpTimeout)
                    .doOnError(e -> LOG.warn("The lock store is not ready, so the first lock will connect again: " + e))
                    .onErrorComplete());
        } else if (usage.injects(LockBackend.class)) {
            backend.get();
        }
        usage.methods().forEach(calls::of);
        if (needsSchemasEarly()) {
            prepare(schemas);
        }
    }

    /** Follows the application's observers. One may run Flyway, which refuses a schema that has other tables. */
    void finish(@Observes @Priority(Integer.MAX_VALUE) Startup event, Schemas schemas) {
        if (!needsSchemasEarly()) {
            prepare(schemas);
        }
    }

    /** An observer may use an injected client or guard, which unlike a locked method does not prepare the schemas. */
    private boolean needsSchemasEarly() {
        return !usage.injected().isEmpty()
                && !awaitsMigration(Feature.FLYWAY, "quarkus.flyway.migrate-at-start")
                && !awaitsMigration(Feature.LIQUIBASE, "quarkus.liquibase.migrate-at-start");
    }

    private boolean awaitsMigration(Feature tool, String migratesAtStart) {
        return Feature.present().contains(tool) && !Boolean.parseBoolean(settings.get(migratesAtStart, "false"));
    }

    private static void prepare(Schemas schemas) {
        schemas.attemptAtStartup(schemas.guard, "the fencing guard");
        schemas.attemptAtStartup(schemas.locks, "the locks");
    }
}
