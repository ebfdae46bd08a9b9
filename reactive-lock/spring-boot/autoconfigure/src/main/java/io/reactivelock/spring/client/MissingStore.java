package io.reactivelock.spring.client;

import io.reactivelock.LockBackendException;
import io.reactivelock.record.LockRecord;
import io.reactivelock.record.RecordLockBackend;
import io.reactivelock.record.RecordStore;
import io.reactivelock.spi.Consistency;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spring.internal.LockUse;
import io.reactivelock.spring.internal.StartupException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.diagnostics.FailureAnalysis;
import reactor.core.publisher.Mono;

/**
 * Records why the application's database, such as H2, cannot store locks. Startup fails only if the application uses
 * locks, so that merely adding the dependency changes nothing.
 */
final class MissingStore implements SmartInitializingSingleton {
    private final ConfigurableListableBeanFactory beans;
    private volatile @Nullable StartupException reason;

    MissingStore(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
    }

    void setReason(StartupException found) {
        reason = found;
    }

    @Override
    public void afterSingletonsInstantiated() {
        if (LockUse.ofLocks(beans)) {
            beans.getBeansOfType(LockBackend.class, false, false); // makes a lazy backend check its database
            StartupException found = reason;
            if (found != null) {
                throw found;
            }
        }
    }

    /** Returns a backend whose calls fail with the reason and the suggested fix. */
    LockBackend backend() {
        FailureAnalysis analysis = Objects.requireNonNull(reason).analysis();
        return new RecordLockBackend(
                new FailingStore(analysis.getDescription() + " " + analysis.getAction()), Consistency.LINEARIZABLE);
    }

    private record FailingStore(String reason) implements RecordStore {
        @Override
        public Mono<LockRecord> read(String name) {
            return failure(name);
        }

        @Override
        public Mono<Boolean> create(String name, LockRecord record) {
            return failure(name);
        }

        @Override
        public Mono<Boolean> replace(String name, LockRecord expected, LockRecord record) {
            return failure(name);
        }

        private <T> Mono<T> failure(String name) {
            return Mono.error(() -> new LockBackendException(name, LockBackendException.Kind.PERMANENT, reason, null));
        }
    }
}
