package io.reactivelock.spring.client;

import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.operate.LockOperations;
import io.reactivelock.spi.LockBackend;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;

/** Auto-configuration of {@link LockOperations} on the application's backend, with its only or primary guard. */
@AutoConfiguration(after = {ReactiveLockAutoConfiguration.class, FencingGuardAutoConfiguration.class})
@ConditionalOnClass({LockOperations.class, FencingGuard.class})
@ConditionalOnBooleanProperty(name = "reactive-lock.enabled", matchIfMissing = true)
@ConditionalOnSingleCandidate(LockBackend.class)
final class LockOperationsAutoConfiguration {
    /** Returns null for a backend without a directory. No condition can tell, because only the instance knows. */
    @Bean
    @Lazy
    @ConditionalOnMissingBean
    @Nullable
    LockOperations lockOperations(
            LockBackend backend, ObjectProvider<GuardIfUsed> configured, ObjectProvider<FencingGuard> own) {
        if (backend.directory().isEmpty()) {
            return null;
        }
        GuardIfUsed used = configured.getIfAvailable();
        FencingGuard guard = used == null ? own.getIfUnique() : new DeferredGuard(used.guard(), used.options());
        LockOperations operations = LockOperations.create(backend);
        return guard == null ? operations : operations.guard(guard);
    }
}
