package io.reactivelock.spring.client;

import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spring.internal.LockUse;
import io.reactivelock.spring.internal.OptionalClasses;
import io.reactivelock.spring.internal.databases.SqlSchema;
import java.util.List;
import java.util.stream.Stream;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.event.EventListener;
import reactor.core.publisher.Mono;

/**
 * Fails startup if the application uses a schema that the database lacks, because every call would fail. It runs at the
 * end of startup, because the application's runners and listeners may create the schema.
 */
record SchemaCheck(ConfigurableListableBeanFactory beans) {
    private static final boolean HAS_R2DBC = OptionalClasses.has("io.reactivelock.fencing.r2dbc.R2dbcFencingGuard");

    @EventListener(ApplicationReadyEvent.class)
    void check() {
        for (FencingGuard bean : created(FencingGuard.class)) {
            if (HAS_R2DBC && bean instanceof R2dbcFencingGuard guard) {
                // Deferred, because a mock in the application's test returns null.
                StartUp.await(SqlSchema.requireForGuard(Mono.defer(guard::verifySchema)));
            }
        }
        for (LockBackend backend : created(LockBackend.class)) {
            if (StoreProperties.isSql(backend) && LockUse.ofLocks(beans)) {
                LockSchema schema = beans.getBeanProvider(LockSchema.class).getIfAvailable(() -> new LockSchema(beans));
                StartUp.await(schema.prepare(SqlSchema.requireForLocks(backend))); // repeats a setup that has failed
            }
        }
    }

    /** Skips the lazy beans that were never created. */
    private <T> List<T> created(Class<T> type) {
        return Stream.of(beans.getBeanNamesForType(type, false, false))
                .map(beans::getSingleton)
                .filter(type::isInstance)
                .map(type::cast)
                .toList();
    }
}
