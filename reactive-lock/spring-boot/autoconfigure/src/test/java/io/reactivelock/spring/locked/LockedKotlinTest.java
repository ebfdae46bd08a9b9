package io.reactivelock.spring.locked;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.spring.locked.LockedContexts.withLocks;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

@DisplayName("@Locked on Kotlin's suspending functions and flows")
class LockedKotlinTest {
    private static void run(BiConsumer<SuspendingShopCaller, InMemoryLockBackend> test) {
        withLocks().withBean(SuspendingShop.class).run(context -> {
            InMemoryLockBackend backend = context.getBean(InMemoryLockBackend.class);
            test.accept(new SuspendingShopCaller(context.getBean(SuspendingShop.class)), backend);
            assertThat(backend.heldBy("item:a")).isEmpty();
        });
    }

    @Test
    @DisplayName("runs a suspending function under its lock, which it finds in its context")
    void runsASuspendingFunctionUnderItsLock() {
        run((shop, backend) -> {
            assertThat(shop.buy("a").block(PATIENCE)).isEqualTo("item:a");
            long firstToken = backend.lastToken("item:a");
            assertThatThrownBy(() -> shop.fail("a").block(PATIENCE)).hasMessage("no a");
            assertThat(backend.lastToken("item:a")).isGreaterThan(firstToken);
        });
    }

    @Test
    @DisplayName("holds the lock as long as a flow is collected")
    void holdsTheLockWhileAFlowIsCollected() {
        run((shop, backend) -> {
            assertThat(shop.watchTwo("a").block(PATIENCE)).containsExactly("item:a", "item:a");
            long firstToken = backend.lastToken("item:a");
            assertThat(shop.watchLater("a").block(PATIENCE)).containsExactly("item:a 1", "item:a 2");
            assertThat(backend.lastToken("item:a")).isGreaterThan(firstToken);
        });
    }

    @Test
    @DisplayName("resumes with null if the lock is busy and the method skips")
    void resumesWithNullIfTheLockIsBusy() {
        withLocks().withBean(SuspendingShop.class).run(context -> {
            SuspendingShopCaller shop = new SuspendingShopCaller(context.getBean(SuspendingShop.class));
            LockClient locks = context.getBean(LockClient.class);

            // a separate chain, whose Reactor Context has no lease
            Mono<Boolean> skipped = locks.withLock(
                    LockRequest.of("item:a"),
                    lease -> Mono.fromFuture(
                            () -> shop.buyIfFree("a").hasElement().toFuture()));
            assertThat(skipped.block(PATIENCE)).isFalse();
            assertThat(shop.buyIfFree("a").block(PATIENCE)).isEqualTo("item:a");
        });
    }

    @Test
    @DisplayName("releases the lock when the coroutine is cancelled")
    void releasesTheLockOnCancel() {
        run((shop, backend) -> {
            Sinks.Empty<Void> bought = Sinks.empty();
            Disposable work = shop.keep("a", bought::tryEmitEmpty).subscribe();
            bought.asMono().block(PATIENCE);
            assertThat(backend.heldBy("item:a")).isPresent();

            work.dispose();
            waitUntil(() -> backend.heldBy("item:a").isEmpty());
        });
    }
}
