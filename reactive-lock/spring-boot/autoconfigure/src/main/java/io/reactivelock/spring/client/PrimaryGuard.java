package io.reactivelock.spring.client;

import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.shared.internal.FailureReason;
import io.reactivelock.shared.internal.framework.SchemaSetUp;
import io.reactivelock.spring.internal.FencingPolicy;
import io.reactivelock.spring.internal.LockUse;
import io.reactivelock.spring.internal.StartupException;
import io.reactivelock.spring.internal.databases.GuardSchema;
import io.reactivelock.spring.internal.databases.SchemaInstaller;
import io.reactivelock.spring.internal.databases.SqlSchema;
import io.reactivelock.spring.internal.pools.SchemaCalls;
import java.util.function.Supplier;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.boot.context.properties.source.InvalidConfigurationPropertyValueException;
import org.springframework.context.event.EventListener;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * The guard of a primary pool, and the setup of its database. The setup verifies the schema, runs the script only if
 * the schema is missing or outdated, and enforces the configured tables. It happens at startup if the application uses
 * fencing. If the database is unreachable then, each fenced call repeats it until it succeeds. The
 * first call also makes up for a setup that has waited for a migration. Thread-safe.
 *
 * <p>The guard is <em>required</em> if the application injects it or enforces a table. Otherwise, an excluded pool gets
 * none, and with locks in memory, neither does a database in which the schema cannot be created.
 */
abstract class PrimaryGuard implements GuardSchema, SmartInitializingSingleton, DisposableBean {

    private static final Logger LOG = Loggers.getLogger(PrimaryGuard.class);

    final ConfigurableListableBeanFactory beans;
    private final FencingGuardProperties properties;
    private final boolean createsSchema;
    private final boolean areLocksInMemory;
    private final SchemaSetUp setUp = new SchemaSetUp(Mono.defer(this::steps));
    private final Disposable.Swap retries = Disposables.swap();
    private volatile boolean isRequired;
    private volatile boolean isUsed;
    private volatile boolean mayEnforce;
    private volatile boolean isRetrying;
    private volatile boolean lacksSchema;

    PrimaryGuard(ConfigurableListableBeanFactory beans, FencingGuardProperties properties) {
        this.beans = beans;
        this.properties = properties;
        this.createsSchema = InitializeSchema.isAlways(beans, properties.initializeSchema());
        this.areLocksInMemory = FencingPolicy.toleratesMissingGuard(beans);
        this.isRequired = !properties.enforce().isEmpty();
    }

    /** Emits the guard. Subscribed only if the database has one. */
    abstract Mono<FencingGuard> guard();

    /** Returns the guard's {@code DataSource} or {@code ConnectionFactory}. Called only if the database has a guard. */
    abstract Object pool();

    abstract boolean isExcluded();

    abstract boolean isInMemory();

    abstract SchemaCalls schema();

    /** Returns whether {@link #whyUnavailable} has yet to connect, which it does not do on an event loop. */
    boolean needsDetection() {
        return false;
    }

    /** Defers a step that asks whether the guard applies, to another thread if the answer would block an event loop. */
    private <T> Mono<T> detecting(Supplier<Mono<T>> step) {
        return Mono.defer(() -> needsDetection() && Schedulers.isInNonBlockingThread()
                ? Mono.defer(step).subscribeOn(Schedulers.boundedElastic())
                : step.get());
    }

    /** Emits the guard for a fenced call, or completes empty if the pool gets none. */
    final Mono<FencingGuard> whenSetUp() {
        Mono<FencingGuard> guard = Mono.defer(() -> lacksSchema ? Mono.empty() : guard());
        return detecting(() -> applies() ? setUp.run().then(guard) : Mono.empty());
    }

    /** Like {@link #whenSetUp}, but installs no schema for an application that has not used fencing. */
    final Mono<FencingGuard> ifUsed() {
        Mono<Boolean> hasSchema = Mono.defer(() -> schema().verify())
                .thenReturn(true)
                .onErrorReturn(FailureReason.SCHEMA_ABSENT::isOf, false)
                .onErrorReturn(SqlSchema::failsEveryWrite, true);
        return detecting(() ->
                isUsed || !applies() ? whenSetUp() : hasSchema.flatMap(exists -> exists ? guard() : Mono.empty()));
    }

    private boolean applies() {
        return whyUnavailable().isEmpty() && (isRequired || !isExcluded());
    }

    /**
     * Sets the database up for a bean that injects the guard.
     *
     * @throws StartupException if the database has no guard
     */
    final void require() {
        whyUnavailable().ifPresent(reason -> {
            throw reason;
        });
        isRequired = true;
        if (lacksSchema) {
            setUp.invalidate();
        }
        prepare();
    }

    @Override
    public final void prepare() {
        if (isRetrying) {
            return;
        }
        if (Schedulers.isInNonBlockingThread()) { // a lazy bean can be created on an event loop
            retryInBackground();
        } else if (applies()) {
            awaitSetUp();
        }
    }

    private void awaitSetUp() {
        StartUp.await(afterMigration(setUp.run())
                .onErrorResume(
                        failure -> !isFatal(failure),
                        failure -> Mono.fromRunnable(() -> {
                            LOG.warn(
                                    "Could not set up the schema of the fencing guard, so fenced calls fail until that"
                                            + " succeeds: {}",
                                    String.valueOf(failure.getMessage()));
                            retryInBackground();
                        })));
    }

    /** Serves the code that injects a guard or a client, whose calls do not repeat the setup. */
    private void retryInBackground() {
        isRetrying = true;
        retries.update(detecting(() -> applies() ? afterMigration(setUp.run()) : Mono.<Void>empty())
                .retryWhen(SchemaSetUp.untilSetUp(PrimaryGuard::isFatal))
                .subscribe(
                        null,
                        failure -> LOG.error("Could not set up the schema of the fencing guard", failure),
                        () -> isRetrying = false));
    }

    /** Lets a step wait for the application's migrations, if every use of the guard would repeat the setup. */
    private Mono<Void> afterMigration(Mono<Void> step) {
        isUsed = true; // even if the step waits, so that the lock store's first call repairs this schema too
        boolean isRepeated = !isRequired
                && !LockUse.ofGuard(beans)
                && (!LockUse.ofFenceThroughClient(beans) || LockSchema.isCreatedByFirstCall(beans));
        return createsSchema && isRepeated && !setUp.hasSucceeded()
                ? installer().afterMigration(step)
                : step;
    }

    private SchemaInstaller installer() {
        return new SchemaInstaller(
                beans, SqlSchema.GUARD, pool(), InitializeSchema.isSetExplicitly(beans, properties.initializeSchema()));
    }

    /** Returns false if the database may recover a moment later. */
    private static boolean isFatal(Throwable failure) {
        return failure instanceof InvalidConfigurationPropertyValueException
                || SqlSchema.GUARD.isMissing(failure)
                || FailureReason.SEVERAL_GUARDS.isOf(failure)
                || cannotCreate(failure);
    }

    private static boolean cannotCreate(Throwable failure) {
        return failure instanceof StartupException
                || (FailureReason.SCHEMA_NOT_CREATED.isOf(failure)
                        && failure instanceof FencingGuardException known
                        && known.kind() == FencingGuardException.Kind.PERMANENT);
    }

    private Mono<Void> steps() {
        isUsed = true;
        boolean isOptional = areLocksInMemory && !isRequired;
        // Enforcing a table replaces its broken triggers. Any others fail the check at the end of startup.
        Mono<Void> installed = createsSchema || isOptional
                ? schema().verify()
                        .onErrorComplete(FailureReason.ENFORCED_TRIGGERS_BROKEN::isOf)
                        .onErrorResume(
                                e -> createsSchema && SqlSchema.GUARD.isMissing(e),
                                e -> installer().install(schema().create()))
                : Mono.empty();
        return installed
                .thenReturn(false)
                .onErrorReturn(e -> isOptional && (FailureReason.SCHEMA_ABSENT.isOf(e) || cannotCreate(e)), true)
                .doOnNext(isMissing -> lacksSchema = isMissing)
                .thenMany(Flux.fromIterable(properties.enforce().entrySet()))
                .filter(table -> mayEnforce)
                .concatMap(table -> properties.enforcing(
                        table.getKey(), schema().enforce().apply(table.getKey(), table.getValue())))
                .then();
    }

    /** Adds the enforced tables to the setup, and runs it. Call this once they exist. */
    final void enforceTables() {
        if (mayEnforce || properties.enforce().isEmpty()) {
            return;
        }
        mayEnforce = true;
        if (whyUnavailable().isPresent() && (areLocksInMemory || isInMemory())) {
            properties.warnOfUnenforcedTables();
        } else {
            setUp.invalidate();
            require();
        }
    }

    /** Returns whether the application's locks are fenced in this database. */
    boolean isNeeded() {
        return LockUse.ofFence(beans);
    }

    @Override
    public final void afterSingletonsInstantiated() {
        enforceTables();
        if (isNeeded()) {
            prepare();
        }
    }

    /** Tries again if necessary, and fails startup if a schema is still missing. A runner may create it. */
    @EventListener
    final void verifyWhenReady(ApplicationReadyEvent event) {
        if (event.getApplicationContext().getBeanFactory() != beans || !isUsed || !applies()) {
            return;
        }
        if (lacksSchema) {
            setUp.invalidate();
        }
        StartUp.await(afterMigration(SqlSchema.requireForGuard(
                setUp.run().then(Mono.defer(() -> lacksSchema ? Mono.empty() : schema().verify())))));
    }

    @Override
    public final boolean invalidate() {
        setUp.invalidate();
        return createsSchema;
    }

    @Override
    public final Mono<Void> repair() {
        return detecting(() -> isUsed && applies() ? setUp.repeat() : Mono.empty());
    }

    @Override
    public final void restore() {
        if (isRequired && isUsed) {
            setUp.invalidate();
            prepare();
        }
    }

    @Override
    public final void destroy() {
        retries.dispose();
    }
}
