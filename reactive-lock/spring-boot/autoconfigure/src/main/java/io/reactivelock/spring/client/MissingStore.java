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
 * The reason for which the application's database cannot hold locks, as with H2. It stops the start only if the
 * application uses locks, so that the dependency alone changes nothing.
 */
final class MissingStore implements SmartInitializingSingleton {
    private final ConfigurableListableBeanFactory beans;
    private volatile @Nullable StartupException reason;

    MissingStore(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
    }

    void because(StartupException found) {
        reason = found;
    }

    @Override
    public void afterSingletonsInstantiated() {
        if (LockUse.ofLocks(beans)) {
            beans.getBeansOfType(LockBackend.class, false, false); // a lazy backend has not looked at its database yet
            StartupException found = reason;
            if (found != null) {
                throw found;
            }
        }
    }

    /** Returns a backend whose calls fail with the reason and its remedy. */
    LockBackend backend() {
        FailureAnalysis analysis = Objects.requireNonNull(reason).analysis();
        return new RecordLockBackend(
                new Absent(analysis.getDescription() + " " + analysis.getAction()), Consistency.LINEARIZABLE);
    }

    private record Absent(String reason) implements RecordStore {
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
