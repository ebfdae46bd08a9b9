package io.reactivelock.quarkus.internal;

import io.reactivelock.LockBackendException;
import io.reactivelock.blocking.internal.BlockingCalls;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.quarkus.Locked;
import io.reactivelock.shared.internal.framework.SchemaSetUp;
import io.reactivelock.shared.internal.framework.StartupChecks;
import jakarta.enterprise.event.Observes;
import jakarta.enterprise.event.Shutdown;
import jakarta.enterprise.inject.Instance;
import jakarta.inject.Singleton;
import java.util.List;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Flux;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Prepares the schemas of the guard and the locks. If the database is down at startup, each locked call makes up for
 * that, and so does a background task, for the sake of injected clients and enforced tables.
 */
@Singleton
class Schemas {
    private static final Logger LOG = Loggers.getLogger(Locked.class);

    final SchemaSetUp locks;
    final SchemaSetUp guard;

    private final Instance<GuardedDatabase> databases;
    private final Disposable.Composite retries = Disposables.composite();
    private volatile @Nullable List<GuardSchema> guarded;

    Schemas(Settings settings, Instance<GuardedDatabase> databases, LockBeans beans) {
        this.databases = databases;
        this.locks = new SchemaSetUp(beans.prepareSchema());
        this.guard = new SchemaSetUp(Flux.defer(() -> Flux.fromIterable(fencePools()))
                .concatMap(schema -> schema.prepare(settings))
                .then());
    }

    /** Sends nothing. A bean that starts early can call a locked method before {@link Lifecycle} runs. */
    synchronized List<GuardSchema> fencePools() {
        if (guarded == null) {
            guarded = databases.stream()
                    .flatMap(database -> database.prepare().stream())
                    .toList();
        }
        return guarded;
    }

    /** Throws for a mistake, but not for a database that is down. */
    void attemptAtStartup(SchemaSetUp step, String owner) {
        try {
            BlockingCalls.awaitUninterruptibly(step.run());
        } catch (LockBackendException | FencingGuardException e) {
            LOG.warn(
                    "Could not verify the schema of {}, so locked calls fail until that works: {}",
                    owner,
                    e.getMessage());
            retries.add(step.run()
                    .retryWhen(SchemaSetUp.untilSetUp(IllegalStateException.class::isInstance))
                    .subscribe(null, mistake -> LOG.error("Could not prepare the schema of " + owner, mistake)));
        }
    }

    /** Returns whether a call may have failed because its schema was dropped, and then makes the next call restore it. */
    boolean forgetIfDropped(Throwable failure) {
        boolean isOfLocks =
                failure instanceof LockBackendException store && store.kind() == LockBackendException.Kind.PERMANENT;
        if (!isOfLocks && !StartupChecks.lacksGuardSchema(failure)) {
            return false;
        }
        locks.invalidate();
        guard.invalidate();
        return true;
    }

    void stop(@Observes Shutdown event) {
        retries.dispose();
    }
}
