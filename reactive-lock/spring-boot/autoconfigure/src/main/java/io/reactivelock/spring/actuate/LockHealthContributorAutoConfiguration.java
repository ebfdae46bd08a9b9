package io.reactivelock.spring.actuate;

import io.reactivelock.LockClient;
import io.reactivelock.spi.LockBackend;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.AbstractReactiveHealthIndicator;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.ReactiveHealthContributor;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import reactor.core.publisher.Mono;

/** Auto-configuration of {@code reactiveLock}, the health indicator of the lock backend. */
@AutoConfiguration(afterName = "io.reactivelock.spring.client.ReactiveLockAutoConfiguration")
@ConditionalOnClass({ReactiveHealthContributor.class, ConditionalOnEnabledHealthIndicator.class})
@ConditionalOnBooleanProperty(name = "reactive-lock.enabled", matchIfMissing = true)
@ConditionalOnSingleCandidate(LockClient.class)
@ConditionalOnEnabledHealthIndicator("reactive-lock")
@Import(LockActivity.Registration.class)
final class LockHealthContributorAutoConfiguration {
    @Bean
    @ConditionalOnMissingBean(name = {"reactiveLockHealthIndicator", "reactiveLockHealthContributor"})
    ReactiveHealthContributor reactiveLockHealthContributor(
            LockClient locks, ObjectProvider<LockBackend> backend, LockActivity activity) {
        return new LockHealthIndicator(locks, backend.getIfUnique(), activity);
    }

    /** Health indicator that pings the backend. It takes no lock, because a held lock says nothing about health. */
    private static final class LockHealthIndicator extends AbstractReactiveHealthIndicator {
        /** Short, because the caller of the health endpoint waits for the ping. */
        private static final Duration LIMIT = Duration.ofSeconds(1);

        private final LockClient locks;
        private final @Nullable LockBackend backend;
        private final LockActivity activity;

        LockHealthIndicator(LockClient locks, @Nullable LockBackend backend, LockActivity activity) {
            super("Lock backend health check failed");
            this.locks = locks;
            this.backend = backend;
            this.activity = activity;
        }

        @Override
        protected Mono<Health> doHealthCheck(Health.Builder builder) {
            return locks.ping(LIMIT)
                    .then(Mono.fromSupplier(() -> builder.up()))
                    .onErrorResume(e -> Mono.fromSupplier(() -> builder.down(e)))
                    .map(answered -> detailed(answered).build());
        }

        private Health.Builder detailed(Health.Builder answered) {
            if (backend != null) {
                answered.withDetail("backend", AopUtils.getTargetClass(backend).getSimpleName())
                        .withDetail("consistency", backend.consistency());
            }
            return answered.withDetail("heldLeases", activity.heldCount())
                    .withDetail("waiters", activity.waitingCount());
        }
    }
}
