package io.reactivelock.spring.internal.transaction;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.spring.locked.LockedContexts.leaseName;
import static io.reactivelock.spring.locked.LockedContexts.withLocks;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.shared.internal.framework.ScopedAcquire;
import io.reactivelock.spring.Locked;
import io.reactivelock.spring.locked.AdvanceLog;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.reactive.AbstractReactiveTransactionManager;
import org.springframework.transaction.reactive.GenericReactiveTransaction;
import org.springframework.transaction.reactive.TransactionSynchronization;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

@DisplayName("@Locked and transactions")
class LockedInTransactionTest {
    private static final LockRequest REQUEST = LockRequest.of("item:a");

    /** A transaction manager without a database. */
    static final class NoStoreTransactions extends AbstractReactiveTransactionManager {
        private static final long serialVersionUID = 1L;

        @Override
        protected Object doGetTransaction(TransactionSynchronizationManager manager) {
            return new Object();
        }

        @Override
        protected boolean isExistingTransaction(Object transaction) {
            return false;
        }

        @Override
        protected Mono<Void> doBegin(
                TransactionSynchronizationManager manager, Object transaction, TransactionDefinition definition) {
            return Mono.empty();
        }

        @Override
        protected Mono<Void> doCommit(TransactionSynchronizationManager manager, GenericReactiveTransaction status) {
            return Mono.empty();
        }

        @Override
        protected Mono<Void> doRollback(TransactionSynchronizationManager manager, GenericReactiveTransaction status) {
            return Mono.empty();
        }
    }

    /** Public, because another class loader defines its proxy subclass. */
    public static class Till {
        @Locked("item:#{#id}")
        public Mono<String> locked(String id) {
            return leaseName();
        }

        @Locked("item:#{#id}")
        public Flux<String> lockedMany(String id) {
            return leaseName().repeat(1);
        }

        @Locked("item:#{#id}")
        @Transactional
        public Mono<Boolean> both(String id) {
            return inTransaction();
        }
    }

    static Mono<Boolean> inTransaction() {
        return TransactionSynchronizationManager.forCurrentTransaction()
                .map(TransactionSynchronizationManager::isActualTransactionActive)
                .onErrorReturn(false);
    }

    @Configuration(proxyBeanMethods = false)
    @EnableTransactionManagement(order = 1000)
    static class Transactions {
        @Bean
        NoStoreTransactions transactionManager() {
            return new NoStoreTransactions();
        }

        @Bean
        TransactionalOperator transaction(NoStoreTransactions manager) {
            return TransactionalOperator.create(manager, new DefaultTransactionDefinition());
        }

        @Bean
        FencingGuard guard() {
            return new AdvanceLog();
        }

        @Bean
        Till till() {
            return new Till();
        }
    }

    private static ApplicationContextRunner tills() {
        return withLocks().withUserConfiguration(Transactions.class);
    }

    /** Builds {@code withLock} on an acquire, as the client for coroutines does. */
    private static Flux<String> asAdapter(Mono<Lease> acquire) {
        return Flux.usingWhen(
                acquire.contextWrite(ScopedAcquire::mark),
                lease -> leaseName().contextWrite(lease::putInto),
                Lease::release);
    }

    @Test
    @DisplayName("A23: a transaction keeps the lock of every withLock variant")
    void keepsTheLockOfEveryWithLockVariant() {
        tills().run(context -> {
            LockClient locks = context.getBean(LockClient.class);
            FencingGuard guard = context.getBean(FencingGuard.class);
            Till till = context.getBean(Till.class);
            TransactionalOperator transaction = context.getBean(TransactionalOperator.class);
            List<Supplier<Flux<?>>> forms = List.of(
                    () -> till.locked("a").flux(),
                    () -> till.lockedMany("a"),
                    () -> guard.withLock(locks, REQUEST, lease -> leaseName()).flux(),
                    () -> guard.withLockMany(locks, REQUEST, lease -> leaseName()),
                    () -> locks.withLock(REQUEST, lease -> leaseName()).flux(),
                    () -> locks.tryWithLock(REQUEST, lease -> leaseName()).flux(),
                    () -> locks.withLockMany(REQUEST, lease -> leaseName()),
                    () -> locks.tryWithLockMany(REQUEST, lease -> leaseName()),
                    () -> asAdapter(locks.acquire(REQUEST)),
                    () -> asAdapter(locks.tryAcquire(REQUEST)));

            Mono<Boolean> isFree =
                    locks.tryAcquire(REQUEST).flatMap(Lease::release).hasElement();

            for (Supplier<Flux<?>> form : forms) {
                Flux<Object> twice = form.get().cast(Object.class).repeat(1).distinct();

                assertThat(transaction
                                .transactional(twice.concatWith(isFree))
                                .collectList()
                                .block(PATIENCE))
                        .containsExactly("item:a", false);
                assertThat(isFree.block(PATIENCE)).isTrue();
            }
        });
    }

    @Test
    @DisplayName("A23: a transaction keeps at most 100 locks, and cannot upgrade its permits")
    void rejectsALockThatTheTransactionCannotKeep() {
        tills().run(context -> {
            LockClient locks = context.getBean(LockClient.class);
            TransactionalOperator transaction = context.getBean(TransactionalOperator.class);
            Flux<String> many = Flux.range(0, 101).map(String::valueOf).concatMap(context.getBean(Till.class)::locked);
            Flux<String> upgrade = Flux.just(1, 2)
                    .concatMap(count -> locks.withLock(LockRequest.of("room").permits(count, 2), _ -> leaseName()));

            assertThatThrownBy(() -> transaction.transactional(many).blockLast(PATIENCE))
                    .hasMessageContainingAll("'item:100'", "100 locks");
            assertThatThrownBy(() -> transaction.transactional(upgrade).blockLast(PATIENCE))
                    .hasMessageContaining("would wait for itself");
        });
    }

    @Test
    @DisplayName("A23: a transaction waits for one lock at a time, in the order of the calls")
    void takesParallelLocksInOrder() {
        tills().run(context -> {
            LockClient locks = context.getBean(LockClient.class);
            Till till = context.getBean(Till.class);
            Lease first = locks.acquire(REQUEST).block(PATIENCE);
            Sinks.Empty<Void> abandon = Sinks.empty();
            Flux<String> calls =
                    Flux.merge(till.locked("a"), till.locked("b").takeUntilOther(abandon.asMono()), till.locked("c"));

            Mono<List<String>> names = Mono.fromFuture(context.getBean(TransactionalOperator.class)
                    .transactional(calls)
                    .collectList()
                    .toFuture());
            abandon.tryEmitEmpty().orThrow();
            assertThat(locks.tryWithLock(LockRequest.of("item:c"), _ -> leaseName())
                            .block(PATIENCE))
                    .isEqualTo("item:c");
            first.release().block(PATIENCE);

            assertThat(names.block(PATIENCE)).containsExactlyInAnyOrder("item:a", "item:c");
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @DisplayName("A23: a callback that fails after the commit leaves no lock and no nested call behind")
    void releasesIfACallbackFailsAfterTheCommit(boolean isNested) {
        tills().run(context -> {
            LockClient locks = context.getBean(LockClient.class);
            Mono<String> sale = context.getBean(Till.class).locked("a");
            Mono<String> failing = TransactionSynchronizationManager.forCurrentTransaction()
                    .doOnNext(current -> current.registerSynchronization(new TransactionSynchronization() {
                        @Override
                        public Mono<Void> afterCommit() {
                            return Mono.error(new ArithmeticException());
                        }
                    }))
                    .then(sale)
                    .as(context.getBean(TransactionalOperator.class)::transactional);
            Mono<String> both =
                    failing.onErrorResume(_ -> locks.tryWithLock(REQUEST.reentrant(), _ -> Mono.just("free")));

            assertThat((isNested ? locks.withLock(REQUEST, _ -> both) : both).block(PATIENCE))
                    .isEqualTo("free");
        });
    }

    @Test
    @DisplayName("A23, F7: a call whose lock is free does not wait for an earlier call beyond its own wait time")
    void leavesTheOrderWithinItsWaitTime() {
        tills().run(context -> {
            LockClient locks = context.getBean(LockClient.class);
            Lease other = locks.acquire(REQUEST).block(PATIENCE);
            Mono<String> either = Mono.firstWithValue(
                    locks.withLock(REQUEST.waitTime(Duration.ofHours(1)), _ -> leaseName()),
                    locks.withLock(LockRequest.of("item:b").waitTime(Duration.ofSeconds(2)), _ -> leaseName()));

            assertThat(either.as(context.getBean(TransactionalOperator.class)::transactional)
                            .block(PATIENCE))
                    .isEqualTo("item:b");
            other.release().block(PATIENCE);
        });
    }

    @Test
    @DisplayName(
            "a lease acquired by hand may outlive the transaction, and the transaction may be suspended around the lock")
    void allowsAManualLeaseAndASuspendedTransaction() {
        tills().run(context -> {
            LockClient locks = context.getBean(LockClient.class);
            TransactionalOperator transaction = context.getBean(TransactionalOperator.class);
            DefaultTransactionDefinition outside =
                    new DefaultTransactionDefinition(TransactionDefinition.PROPAGATION_NOT_SUPPORTED);
            TransactionalOperator suspended =
                    TransactionalOperator.create(context.getBean(NoStoreTransactions.class), outside);

            assertThat(transaction
                            .transactional(Mono.usingWhen(
                                    locks.acquire(REQUEST), lease -> Mono.just(lease.name()), lease -> lease.release()))
                            .block(PATIENCE))
                    .isEqualTo("item:a");
            assertThat(suspended
                            .transactional(context.getBean(Till.class).locked("a"))
                            .block(PATIENCE))
                    .isEqualTo("item:a");
        });
    }

    @Test
    @DisplayName("the lock may be inside or outside the transaction advice")
    void acceptsEitherAdviceOrder() {
        tills().withPropertyValues("reactive-lock.aspect.order=1001")
                .run(context -> assertThat(context.getBean(Till.class).both("a").block(PATIENCE))
                        .isTrue());
        tills().withPropertyValues("reactive-lock.aspect.order=999")
                .run(context -> assertThat(context.getBean(Till.class).both("a").block(PATIENCE))
                        .isTrue());
    }

    @Test
    void locksOutsideATransactionWithALowerOrder() {
        tills().run(context -> assertThat(context.getBean(Till.class).both("a").block(PATIENCE))
                .isTrue());
    }

    @Test
    @DisplayName("needs no transactions on the class path")
    void worksWithoutSpringTransactions() {
        withLocks()
                .withBean(Till.class)
                .withClassLoader(new FilteredClassLoader("org.springframework.transaction"))
                .run(context -> assertThat(
                                context.getBean(Till.class).locked("a").block(PATIENCE))
                        .isEqualTo("item:a"));
    }
}
