package io.reactivelock.spring.internal.aop;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.Lease;
import io.reactivelock.LeaseLostException;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.LockTimeoutException;
import io.reactivelock.blocking.HeldLock;
import io.reactivelock.shared.internal.framework.AnnotatedLocks;
import io.reactivelock.spring.Locked;
import io.reactivelock.spring.locked.AdvanceLog;
import io.reactivelock.spring.locked.LockedContexts;
import io.reactivelock.spring.locked.LockedContexts.LockEvents;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

@DisplayName("@Locked with a collection in its name")
class LockedEachTest {
    private final ApplicationContextRunner shop =
            LockedContexts.withLocks().withBean(Shop.class).withBean(AdvanceLog.class, AdvanceLog::new);

    public record Line(long sku) {}

    static class Shop {
        @Locked(name = "item:#{#skus}", each = true, leaseTime = "10m")
        public Object blocking(@Nullable Object skus, Callable<Object> work) throws Exception {
            return work.call();
        }

        @Locked(name = "item:#{#skus}", each = true, leaseTime = "10m")
        public <T> Mono<T> reactive(Collection<?> skus, Mono<T> work) {
            return work;
        }

        @Locked(name = "item:#{#skus}", each = true, leaseTime = "10m", onBusy = Locked.OnBusy.SKIP)
        public Optional<String> skip(String... skus) {
            return Optional.of("ran");
        }

        @Locked(name = "item:#{#skus}", each = true, leaseTime = "10m")
        public Flux<Integer> stream(List<Integer> skus) {
            return Flux.fromIterable(skus).concatWith(Flux.never());
        }

        @Locked("cart")
        @Locked(name = "#{#store}:#{#lines.![sku]}:stock", each = true, leaseTime = "10m")
        public void order(Object store, List<Line> lines) {}

        @Locked("item:#{#sku}")
        public void one(Object sku) {}

        @Locked("#{'sum:' + #parts}")
        public void added(Object parts) {}

        @Locked("key:#{T(String).join(',', #parts)}")
        public void composite(List<String> parts) {}

        @Locked(name = "item:a", leaseTime = "10m", waitTime = "1ms")
        public void hurried() {}
    }

    private static List<String> events(ApplicationContext context) {
        return context.getBean(LockEvents.class).all;
    }

    private static Lease hold(ApplicationContext context, String name) {
        LockRequest request =
                LockRequest.of(name).leaseTime(Duration.ofMinutes(10)).waitTime(PATIENCE);
        return Objects.requireNonNull(
                context.getBean(LockClient.class).acquire(request).block(PATIENCE));
    }

    @Test
    void locksAndFencesEachDistinctElementInTheOrderOfTheNames() {
        shop.run(context -> {
            Shop bean = context.getBean(Shop.class);

            bean.blocking(new int[] {2, 1, 2}, () -> bean.skip("2", "1").orElseThrow());
            bean.reactive(List.of("d", "c", "d"), bean.reactive(List.of("c"), Mono.empty()))
                    .block(PATIENCE);
            bean.order("north", List.of(new Line(7)));
            bean.order("north", List.of());

            assertThat(events(context))
                    .extracting(event -> event.substring("granted ".length(), event.indexOf(" in ")))
                    .containsExactly("item:1", "item:2", "item:c", "item:d", "cart", "north:7:stock", "cart");
            assertThat(context.getBean(AdvanceLog.class).advanced)
                    .extracting(advance -> advance.substring(0, advance.indexOf(' ')))
                    .containsSubsequence("item:1", "item:2", "item:c", "item:d", "cart", "north:7:stock");
        });
    }

    @Test
    void skipsTheCallAndKeepsNoLockIfOneElementIsBusy() {
        shop.run(context -> {
            Shop bean = context.getBean(Shop.class);
            hold(context, "item:b");

            assertThat(bean.skip("a", "b", "c")).isEmpty();
            assertThat(bean.blocking(List.of("a", "c"), () -> "ran")).isEqualTo("ran");
        });
    }

    @Test
    void endsTheWorkIfAnyLeaseIsLost() {
        shop.run(context -> {
            Shop bean = context.getBean(Shop.class);
            InMemoryLockBackend backend = context.getBean(InMemoryLockBackend.class);
            Mono<Object> pause = Mono.never().doOnSubscribe(started -> backend.endLease("item:b"));

            assertThatThrownBy(
                            () -> bean.reactive(List.of("a", "b", "c"), pause).block(PATIENCE))
                    .isInstanceOf(LeaseLostException.class)
                    .hasMessageContaining("item:b");
            assertThatThrownBy(() -> bean.blocking(List.of("a", "b", "c"), () -> {
                        backend.endLease("item:b");
                        return new CountDownLatch(1).await(PATIENCE.toSeconds(), TimeUnit.SECONDS);
                    }))
                    .isInstanceOf(LeaseLostException.class)
                    .hasMessageContaining("item:b");
            assertThat(bean.blocking(List.of("a", "b", "c"), () -> "ran")).isEqualTo("ran");
        });
    }

    @Test
    void acquiresTheMaximumNumberOfLocksAndValidatesInputFirst() {
        shop.run(context -> {
            Shop bean = context.getBean(Shop.class);
            List<Integer> most =
                    IntStream.range(0, AnnotatedLocks.MAX_LOCKS).boxed().toList();

            assertRejected(bean, List.of(), "is empty, so the call has no lock");
            assertRejected(bean, null, "is null");
            assertRejected(bean, Arrays.asList("a", null), "has an element that is null");
            assertRejected(bean, "a", "exactly one expression that yields a collection");
            assertRejected(
                    bean, IntStream.rangeClosed(0, AnnotatedLocks.MAX_LOCKS).toArray(), "more than 100 locks");
            assertRejected(bean, List.of(new Line(1)), "has no fixed text; name its fields");
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> bean.order(List.of("north"), List.of(new Line(1))))
                    .withMessageEndingWith("has 2");
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> bean.one(new Line(1)))
                    .withMessageContaining("Line has no fixed text; name its fields");
            assertThat(events(context)).isEmpty();

            assertThat(bean.blocking(most, () -> HeldLock.current("item:0").isPresent()))
                    .isEqualTo(true);
            assertThat(bean.reactive(most, bean.reactive(most, Mono.just("ran")))
                            .block(PATIENCE))
                    .isEqualTo("ran");
            assertThat(bean.stream(most).take(3).collectList().block(PATIENCE)).containsExactly(0, 1, 2);
            assertThat(bean.blocking(most, () -> "released")).isEqualTo("released");
            assertThat(bean.blocking(Collections.nCopies(1_000, "a"), () -> "ran"))
                    .isEqualTo("ran");
            assertThat(events(context)).hasSize(4 * AnnotatedLocks.MAX_LOCKS + 1);
        });
    }

    private static void assertRejected(Shop bean, @Nullable Object skus, String rule) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> bean.blocking(skus, () -> "ran"))
                .withMessageContaining(rule);
    }

    @Test
    void rejectsACollectionOfAnUndeclaredTypeWithoutEach() {
        shop.run(context -> {
            Shop bean = context.getBean(Shop.class);

            bean.one("a");
            bean.one(new byte[] {1, 2});
            bean.composite(List.of("a", "b"));

            assertThatIllegalArgumentException()
                    .isThrownBy(() -> bean.one(List.of("a", "b")))
                    .withMessageContaining("add each = true");
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> bean.one(new long[] {3, 4}))
                    .withMessageContaining("add each = true");
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> bean.added(List.of("a", "b")))
                    .withMessageContaining("add each = true");
            assertThat(events(context))
                    .extracting(event -> event.substring("granted ".length(), event.indexOf(" in ")))
                    .containsExactly("item:a", "item:1,2", "key:a,b");
        });
    }

    @Test
    void doesNotSuggestANestedCallAfterOrdinaryContention() {
        shop.run(context -> {
            hold(context, "item:a");

            assertThatThrownBy(context.getBean(Shop.class)::hurried)
                    .isInstanceOf(LockTimeoutException.class)
                    .hasMessageContaining("in this same client")
                    .hasMessageNotContaining("reentrant()");
        });
    }
}
