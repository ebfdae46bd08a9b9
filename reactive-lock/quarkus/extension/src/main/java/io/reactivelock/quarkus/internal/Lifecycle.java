package io.reactivelock.quarkus.internal;

import io.quarkus.arc.ClientProxy;
import io.reactivelock.LockClient;
import io.reactivelock.blocking.internal.BlockingCalls;
import io.reactivelock.quarkus.Locked;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.sql.internal.SchemaSite;
import jakarta.annotation.Priority;
import jakarta.enterprise.event.Observes;
import jakarta.enterprise.event.Startup;
import jakarta.enterprise.inject.Instance;
import jakarta.inject.Singleton;
import javax.sql.DataSource;
import reactor.util.Logger;
import reactor.util.Loggers;

/** Prepares the guards, the client and the locked methods at startup. */
@Singleton
record Lifecycle(Settings settings, LockUsage usage, Instance<LockClient> locks) {
    /** Precedes the scheduler, which starts at priority 0. Each {@code migrate-at-start} has run by then. */
    static final int PRIORITY = -10;

    private static final Logger LOG = Loggers.getLogger(Locked.class);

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
    void finish(@Observes @Priority(Integer.MAX_VALUE - 1) Startup event, Schemas schemas, Instance<DataSource> pools) {
        if (needsSchemasEarly()) {
            return;
        }
        if (precedesFirstMigration(pools)) {
            LOG.info("No migration has run in the database yet, so the first locked call creates the tables");
        } else {
            prepare(schemas);
        }
    }

    /** Another instance or a job has yet to migrate. Only a locked method can make up for the setup. */
    private boolean precedesFirstMigration(Instance<DataSource> pools) {
        return awaitsMigration()
                && usage.injected().isEmpty()
                && settings.enforcedTables.isEmpty()
                && !settings.isSchemaRequested
                && usage.needsClient()
                && Datasource.hasDefault(pools)
                && BlockingCalls.awaitUninterruptibly(
                                Publications.site(ClientProxy.unwrap(pools.get()), "fencing_guard")
                                        .filter(SchemaSite::isEmpty)
                                        .onErrorComplete()) // the setup reports what is wrong with the database
                        .isPresent();
    }

    /** An observer may use an injected client or guard, which unlike a locked method does not prepare the schemas. */
    private boolean needsSchemasEarly() {
        return !usage.injected().isEmpty() && !awaitsMigration();
    }

    private boolean awaitsMigration() {
        return awaitsMigration(Feature.FLYWAY, "quarkus.flyway.migrate-at-start")
                || awaitsMigration(Feature.LIQUIBASE, "quarkus.liquibase.migrate-at-start");
    }

    private boolean awaitsMigration(Feature tool, String migratesAtStart) {
        return Feature.present().contains(tool) && !Boolean.parseBoolean(settings.get(migratesAtStart, "false"));
    }

    private static void prepare(Schemas schemas) {
        schemas.attemptAtStartup(schemas.guard, "the fencing guard");
        schemas.attemptAtStartup(schemas.locks, "the locks");
    }
}
