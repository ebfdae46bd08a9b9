package io.reactivelock.spring.client;

import io.reactivelock.LockBackendException;
import io.reactivelock.shared.internal.FailureReason;
import io.reactivelock.shared.internal.framework.SchemaSetUp;
import io.reactivelock.shared.internal.framework.StartupChecks;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spring.internal.LockUse;
import io.reactivelock.spring.internal.StartupException;
import io.reactivelock.spring.internal.databases.GuardSchema;
import io.reactivelock.spring.internal.databases.SchemaInstaller;
import io.reactivelock.spring.internal.databases.SqlSchema;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Creates the schema of the auto-configured SQL lock store if it is missing or outdated: at startup if the application
 * uses locks, and whenever an acquire misses it. The latter covers a database that was unreachable at startup, one
 * that has awaited its first migration, an acquire during bean creation, and a test that cleans its database.
 * Thread-safe.
 */
final class LockSchema implements SmartInitializingSingleton {
    private static final Logger LOG = Loggers.getLogger(LockSchema.class);

    private final ConfigurableListableBeanFactory beans;
    private volatile @Nullable SchemaSetUp setUp;
    private volatile @Nullable SchemaSetUp creation;

    /** Null if startup creates the schema even in a database that awaits its first migration. */
    private volatile @Nullable SchemaInstaller patient;

    LockSchema(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
    }

    /**
     * Registers the backend, unless the application creates its schema. Call it only after the application's
     * migrations have run.
     *
     * @param pool the backend's {@code DataSource} or {@code ConnectionFactory}
     * @param own the mode that the application has set for this schema
     */
    void manage(LockBackend backend, Mono<Void> createSchema, Object pool, @Nullable InitializeSchema own) {
        if (!InitializeSchema.isAlways(beans, own)) {
            return;
        }
        SchemaInstaller installer =
                new SchemaInstaller(beans, SqlSchema.LOCKS, pool, InitializeSchema.isSetExplicitly(beans, own));
        SchemaSetUp script = new SchemaSetUp(installer.install(SqlSchema.creatingForLocks(createSchema)));
        creation = script;
        patient = installer;
        setUp = new SchemaSetUp(Mono.defer(() -> StartupChecks.probeLockSchema(backend))
                .onErrorResume(
                        e -> SqlSchema.LOCKS.isMissing(e) || SqlSchema.mayHideMissingObject(e),
                        missing -> script.repeat()));
    }

    /** For a router's default target, which often holds nothing but the locks, so that no migration ever comes. */
    void ignoreMigrations() {
        patient = null;
    }

    /** Returns whether the first acquire in an empty database creates this schema, and with it the guard's. */
    static boolean isCreatedByFirstCall(ConfigurableListableBeanFactory beans) {
        return beans.getBeansOfType(LockSchema.class, false, false).values().stream()
                .anyMatch(schema -> schema.patient != null);
    }

    @Override
    public void afterSingletonsInstantiated() {
        if (LockUse.ofLocks(beans)) {
            beans.getBeansOfType(LockBackend.class, false, false); // makes a lazy backend register
            StartUp.await(prepare(Mono.empty()));
        }
    }

    /**
     * Sets the schema up and then runs a check, unless the database awaits its first migration. The setup fails only if
     * the schema cannot be created, because the check at the end of startup reports any other failure.
     */
    Mono<Void> prepare(Mono<Void> check) {
        SchemaSetUp steps = setUp;
        if (steps == null) {
            return check;
        }
        Mono<Void> checked = steps.run()
                .onErrorResume(
                        failure -> !cannotCreate(failure),
                        failure -> Mono.fromRunnable(
                                () -> LOG.debug("Could not set up the schema of the locks yet", failure)))
                .then(check);
        SchemaInstaller installer = patient;
        return installer == null || steps.hasSucceeded() ? checked : installer.afterMigration(checked);
    }

    private static boolean cannotCreate(Throwable failure) {
        return failure instanceof StartupException
                || (FailureReason.SCHEMA_NOT_CREATED.isOf(failure)
                        && failure instanceof LockBackendException known
                        && known.kind() == LockBackendException.Kind.PERMANENT);
    }

    /** Returns the backend for the lock client. */
    LockBackend decorate(LockBackend backend) {
        SchemaSetUp script = creation;
        return script == null
                ? backend
                : new RepairingBackend(backend, script.repeat().then(repairGuards()));
    }

    /** The guard's schema is usually gone too. If it stays so, the guard's own calls report that. */
    private Mono<Void> repairGuards() {
        return Flux.defer(() -> Flux.fromIterable(GuardSchema.in(beans)))
                .concatMap(GuardSchema::repair)
                .doOnError(failure -> LOG.warn("Could not set up the schema of the fencing guard: " + failure))
                .onErrorComplete()
                .then();
    }
}
