package io.reactivelock.spring.client;

import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.spring.internal.databases.Guards;
import java.util.Set;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.boot.sql.init.dependency.AbstractBeansOfTypeDatabaseInitializerDetector;
import org.springframework.boot.sql.init.dependency.AbstractBeansOfTypeDependsOnDatabaseInitializationDetector;
import org.springframework.core.Ordered;
import reactor.core.publisher.Mono;

/**
 * Initializer that creates the guard's schema and enforces fencing on tables, as configured. It runs after the
 * application's schema is created and before the guard; see {@link Detector}.
 */
final class FencingGuardSchemaInitializer implements InitializingBean {
    private final Guards guards;
    private final FencingGuardProperties properties;
    private final boolean create;
    private final boolean toleratesMissingGuard;

    FencingGuardSchemaInitializer(
            Guards guards, FencingGuardProperties properties, InitializeSchema all, boolean toleratesMissingGuard) {
        this.guards = guards;
        this.properties = properties;
        this.toleratesMissingGuard = toleratesMissingGuard;
        // The general setting is ignored if the database has no guard.
        this.create = properties.initializeSchema() == null
                ? all == InitializeSchema.ALWAYS && guards.areAvailable()
                : properties.initializeSchema() == InitializeSchema.ALWAYS;
    }

    @Override
    public void afterPropertiesSet() {
        if (!create && properties.enforce().isEmpty()) {
            return;
        }
        if (toleratesMissingGuard && !guards.supportDatabase()) {
            properties.warnOfUnenforcedTables();
            return;
        }
        // No observers: they count only the application's own work.
        R2dbcFencingGuard guard = guards.create(properties.options());
        Mono<Void> work = create ? guard.createSchema() : Mono.empty();
        for (var row : properties.enforce().entrySet()) {
            work = work.then(
                    properties.enforcing(row.getKey(), Mono.defer(() -> guard.enforce(row.getKey(), row.getValue()))));
        }
        StartUp.await(work);
    }

    /**
     * Detector that runs the guard's initializer last. The enforced tables exist by then, and migration tools have seen
     * the database unchanged.
     */
    static final class Detector extends AbstractBeansOfTypeDatabaseInitializerDetector {
        @Override
        protected Set<Class<?>> getDatabaseInitializerBeanTypes() {
            return Set.of(FencingGuardSchemaInitializer.class);
        }

        @Override
        public int getOrder() {
            return Ordered.LOWEST_PRECEDENCE;
        }
    }

    /** Detector that delays the guard until the database is initialized. */
    static final class GuardDetector extends AbstractBeansOfTypeDependsOnDatabaseInitializationDetector {
        @Override
        protected Set<Class<?>> getDependsOnDatabaseInitializationBeanTypes() {
            return Set.of(R2dbcFencingGuard.class);
        }
    }
}
