package io.reactivelock.spring.internal.cache;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.springframework.cache.concurrent.ConcurrentMapCache;
import org.springframework.cache.transaction.TransactionAwareCacheDecorator;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.reactive.TransactionContextManager;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Mono;

class EvictionsTest {
    private final List<Object> evicted = new ArrayList<>();
    private final Evictions evictions = new Evictions();
    private final ConcurrentMapCache cache = new ConcurrentMapCache("prices") {
        @Override
        public boolean evictIfPresent(Object key) {
            evicted.add(key);
            return super.evictIfPresent(key);
        }
    };

    @Test
    void remembersEachKeyOnce() {
        cache.put("other", 1);
        for (int i = 0; i < 2 * Evictions.MAX_KEYS; i++) {
            evictions.add(new TransactionAwareCacheDecorator(cache), i % 2);
        }

        evictions.run();

        assertThat(evicted).containsExactlyInAnyOrder(0, 1);
        assertThat(cache.getNativeCache()).containsOnlyKeys("other");
    }

    @Test
    void clearsACacheInsteadOfRememberingTooManyKeys() {
        IntStream.range(0, 2 * Evictions.MAX_KEYS).forEach(key -> {
            cache.put(key, 1);
            evictions.add(cache, key);
        });

        evictions.runAsync().block(PATIENCE);

        assertThat(evicted).isEmpty();
        assertThat(cache.getNativeCache()).isEmpty();
    }

    @Test
    void eachBlockingTransactionHasItsOwnEvictions() {
        var transactions =
                new TransactionTemplate(new JdbcTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")));
        transactions.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);

        transactions.executeWithoutResult(outer -> {
            Evictions first = Objects.requireNonNull(Rollbacks.onThread());
            first.add(cache, "rolled back");
            transactions.executeWithoutResult(
                    _ -> Objects.requireNonNull(Rollbacks.onThread()).add(cache, "committed"));
            assertThat(Rollbacks.onThread()).isSameAs(first);
            outer.setRollbackOnly();
        });
        transactions.executeWithoutResult(next -> {
            Objects.requireNonNull(Rollbacks.onThread()).add(cache, "next");
            next.setRollbackOnly();
        });

        assertThat(evicted).containsExactly("rolled back", "next");
        assertThat(Rollbacks.onThread()).isNull();
    }

    @Test
    void aReactiveTransactionHasOneSetOfEvictions() {
        TransactionSynchronizationManager.forCurrentTransaction()
                .doOnNext(TransactionSynchronizationManager::initSynchronization)
                .then(Mono.deferContextual(Mono::just))
                .doOnNext(
                        context -> assertThat(Rollbacks.in(context)).isNotNull().isSameAs(Rollbacks.in(context)))
                .contextWrite(TransactionContextManager.getOrCreateContext())
                .contextWrite(TransactionContextManager.getOrCreateContextHolder())
                .single()
                .block(PATIENCE);
    }
}
