package io.reactivelock.spring.client;

import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.operate.LockOperations;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spring.internal.ConditionalOnEnabled;
import io.reactivelock.spring.internal.databases.GuardSchema;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;

/** Auto-configuration of {@link LockOperations} on the application's backend, with its only or primary guard. */
@AutoConfiguration(after = {ReactiveLockAutoConfiguration.class, FencingGuardAutoConfiguration.class})
@ConditionalOnClass(LockOperations.class)
@ConditionalOnEnabled("reactive-lock.enabled")
@ConditionalOnSingleCandidate(LockBackend.class)
final class LockOperationsAutoConfiguration {

    /**
     * Returns null if the backend cannot list its locks, or the database does not support locks. A condition cannot
     * check that, because it requires the backend instance. The auto-configured guard's bean is not requested, because
     * its database may have no guard.
     */
    @Bean
    @Lazy
    @ConditionalOnMissingBean
    @Nullable
    LockOperations reactiveLockOperations(
            ObjectProvider<LockBackend> store, ObjectProvider<FencingGuard> own, BeanFactory beans) {
        LockBackend backend = store.getIfAvailable();
        if (backend == null || backend.directory().isEmpty()) {
            return null;
        }
        FencingGuard guard = beans.containsBean(GuardSchema.PRIMARY_GUARD)
                ? new DeferredGuard(
                        beans.getBean(
                                        beans.containsBean(GuardSchema.R2DBC) ? GuardSchema.R2DBC : GuardSchema.JDBC,
                                        PrimaryGuard.class)
                                .ifUsed(),
                        beans.getBean(FencingGuardProperties.class).options())
                : own.getIfUnique();
        LockOperations operations = LockOperations.create(backend);
        return guard == null ? operations : operations.guard(guard);
    }
}
