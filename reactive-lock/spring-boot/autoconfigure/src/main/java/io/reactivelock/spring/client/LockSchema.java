package io.reactivelock.spring.client;

import io.reactivelock.LockBackendException;
import io.reactivelock.shared.internal.FailureReason;
import io.reactivelock.shared.internal.framework.StartupChecks;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spring.internal.LockUse;
import io.reactivelock.spring.internal.databases.GuardSchema;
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
 * uses locks, and whenever an acquire misses it. The latter covers a database that was unreachable at startup, an
 * acquire during bean creation, and a test that cleans its database. Thread-safe.
 */
final class LockSchema implements SmartInitializingSingleton {
    private static final Logger LOG = Loggers.getLogger(LockSchema.class);

    private final ConfigurableListableBeanFactory beans;
    private volatile @Nullable SchemaSetUp setUp;
    private volatile @Nullable SchemaSetUp creation;

    LockSchema(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
    }

    /** Registers the backend. Call it only after the application's migrations have run. */
    void manage(LockBackend backend, Mono<Void> createSchema) {
        SchemaSetUp script = new SchemaSetUp(SqlSchema.creatingForLocks(createSchema));
        creation = script;
        setUp = new SchemaSetUp(Mono.defer(() -> StartupChecks.probeLockSchema(backend))
                .onErrorResume(SqlSchema.LOCKS::isMissing, missing -> script.repeat()));
    }

    @Override
    public void afterSingletonsInstantiated() {
        if (LockUse.ofLocks(beans)) {
            beans.getBeansOfType(LockBackend.class, false, false); // makes a lazy backend register
            StartUp.await(prepare());
        }
    }

    /** Fails only if the schema cannot be created. The check at the end of startup reports any other failure. */
    Mono<Void> prepare() {
        SchemaSetUp steps = setUp;
        return steps == null
                ? Mono.empty()
                : steps.run()
                        .onErrorResume(
                                failure -> !cannotCreate(failure),
                                failure -> Mono.fromRunnable(
                                        () -> LOG.debug("Could not set up the schema of the locks yet", failure)));
    }

    private static boolean cannotCreate(Throwable failure) {
        return FailureReason.SCHEMA_NOT_CREATED.isOf(failure)
                && failure instanceof LockBackendException known
                && known.kind() == LockBackendException.Kind.PERMANENT;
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
