package io.reactivelock.spring.internal.aop;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.LockTimeoutException;
import io.reactivelock.blocking.HeldLock;
import io.reactivelock.spring.Locked;
import io.reactivelock.spring.locked.LockedContexts;
import io.reactivelock.spring.locked.LockedContexts.LockEvents;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

class BlockingLockedTest {
    private final ApplicationContextRunner shop = LockedContexts.withLocks().withBean(Shop.class);

    static class Shop {
        @Locked("item:#{#sku}")
        public Object sell(String sku, Callable<Object> work) throws Exception {
            return work.call();
        }

        @Locked("account:#{#from}")
        @Locked("account:#{#to}")
        public void transfer(String from, String to) {}

        @Locked(name = "item:a", onBusy = Locked.OnBusy.SKIP)
        public Optional<String> skip() {
            return Optional.of("ran");
        }

        @Locked(name = "item:a", onBusy = Locked.OnBusy.FAIL)
        public void fail() {}
    }

    @Test
    void holdsTheLockOnTheCallersThreadAndPassesACheckedException() {
        shop.run(context -> {
            Thread caller = Thread.currentThread();
            IOException failure = new IOException();

            assertThatThrownBy(() -> context.getBean(Shop.class).sell("a", () -> {
                        assertThat(Thread.currentThread()).isSameAs(caller);
                        assertThat(HeldLock.current().map(Lease::name)).contains("item:a");
                        throw failure;
                    }))
                    .isSameAs(failure);
            assertThat(context.getBean(Shop.class).skip()).contains("ran");
        });
    }

    @Test
    void skipsOrFailsOnlyWhileTheLockIsHeld() {
        shop.run(context -> {
            Shop bean = context.getBean(Shop.class);
            bean.fail();
            context.getBean(LockClient.class).acquire(LockRequest.of("item:a")).block(PATIENCE);

            assertThat(bean.skip()).isEmpty();
            assertThatThrownBy(bean::fail).isInstanceOf(LockTimeoutException.class);
        });
    }

    @Test
    void reusesTheLockOfAnEnclosingMethodAndOrdersSeveralLocks() {
        shop.run(context -> {
            Shop bean = context.getBean(Shop.class);

            assertThat(bean.sell("a", bean::skip)).isEqualTo(Optional.of("ran"));
            bean.transfer("b", "a");

            assertThat(context.getBean(LockEvents.class).all)
                    .containsExactly(
                            "granted item:a in item", "granted account:a in account", "granted account:b in account");
        });
    }

    @Test
    void rejectsAnEventLoopAndAResultThatHasNotRun() {
        shop.run(context -> {
            Shop bean = context.getBean(Shop.class);
            Supplier<Optional<String>> skip = bean::skip;

            assertThatThrownBy(() -> Mono.fromSupplier(skip)
                            .subscribeOn(Schedulers.parallel())
                            .block(PATIENCE))
                    .hasMessageContaining("A blocking @Locked method");
            assertThatThrownBy(() -> bean.sell("a", Mono::empty)).hasMessageContaining("after the lock is released");
        });
    }
}
