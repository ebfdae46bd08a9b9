package io.reactivelock.spring.client;

import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.spring.internal.FencingPolicy;
import io.reactivelock.spring.internal.databases.Guards;
import io.reactivelock.spring.internal.databases.SqlSchema;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.ApplicationListener;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/**
 * Supplier of the guard for {@code fenced = AUTO} methods. The guard counts as used if a bean has requested it or the
 * database has its schema. An application that only uses locks meets neither condition and needs no schema.
 *
 * <p>The first call queries the database. If the query fails, the call fails and the next call queries again, because
 * an unfenced method could overwrite a later holder's data. A missing schema is cached only after startup, because
 * startup code may still create it. With {@code fencing.required}, a call during startup gets the guard regardless, and
 * so fails without the schema.
 */
final class GuardIfUsed implements ApplicationListener<ApplicationReadyEvent> {
    static final String GUARD = "fencingGuard";

    private final ConfigurableListableBeanFactory beans;
    private final @Nullable R2dbcFencingGuard probe;
    private final boolean isRequired;
    private volatile boolean hasStarted;
    private volatile boolean hasNoSchema;

    GuardIfUsed(ConfigurableListableBeanFactory beans, Guards guards, FencingGuardProperties properties) {
        this.beans = beans;
        this.isRequired = FencingPolicy.isRequired(beans);
        FencingGuardOptions options = properties.options();
        // No observers: they would count a missing schema as a failure.
        this.probe = guards.areAvailable() ? guards.create(options) : null;
    }

    @Override
    public void onApplicationEvent(ApplicationReadyEvent event) {
        hasStarted = true;
    }

    /** {@return the guard, or empty if the application does not use it} */
    Mono<FencingGuard> guard() {
        return Mono.defer(() -> {
            if (beans.containsSingleton(GUARD)) {
                return Mono.just(bean());
            }
            return probe == null || hasNoSchema ? Mono.empty() : guardIfSchemaExists(probe);
        });
    }

    private Mono<FencingGuard> guardIfSchemaExists(R2dbcFencingGuard guard) {
        boolean isFinal = hasStarted;
        return SqlSchema.existsForGuard(guard)
                .onErrorMap(FencingGuardException.class, GuardIfUsed::probeFailed)
                .doOnNext(exists -> hasNoSchema = isFinal && !exists)
                .filter(exists -> exists || (isRequired && !isFinal))
                // Spring may have to create the bean, which can block.
                .flatMap(exists -> Mono.fromCallable(this::bean).subscribeOn(Schedulers.boundedElastic()));
    }

    private static FencingGuardException probeFailed(FencingGuardException failure) {
        return new FencingGuardException(
                failure.kind(),
                "could not check whether the database has the fencing guard's schema, so the method was not"
                        + " called (" + failure.getMessage() + ")",
                failure);
    }

    private FencingGuard bean() {
        return beans.getBean(GUARD, FencingGuard.class);
    }
}
