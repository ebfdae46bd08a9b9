package io.reactivelock.spring.internal.aop;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.spring.locked.LockedContexts.leaseName;
import static io.reactivelock.spring.locked.LockedContexts.token;
import static io.reactivelock.spring.locked.LockedContexts.withLocks;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.DelegatingLockClient;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.LockTimeoutException;
import io.reactivelock.spring.Locked;
import io.reactivelock.spring.Locked.OnBusy;
import io.reactivelock.spring.locked.LockedContexts.LockEvents;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.springframework.aop.interceptor.ExposeInvocationInterceptor;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.StaticMethodMatcherPointcut;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Role;
import org.springframework.core.annotation.AliasFor;
import org.springframework.resilience.annotation.EnableResilientMethods;
import org.springframework.resilience.annotation.Retryable;
import org.springframework.util.ReflectionUtils;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Schedulers;

@DisplayName("@Locked")
class LockedTest {
    private static final LockRequest OTHERS = LockRequest.of("item:a").leaseTime(Duration.ofHours(1));

    /** The result of the locked methods, and the number of their calls. */
    static final class Work {
        final AtomicInteger calls = new AtomicInteger();
        Mono<String> result = leaseName();
    }

    @Retention(RetentionPolicy.RUNTIME)
    @Locked(profile = "payments", name = "payment:#{#id}")
    @interface PaymentLocked {
        @AliasFor(annotation = Locked.class, attribute = "leaseTime")
        String lease() default "";
    }

    record Item(String id, int size) {}

    static class Store {
        final Work work;

        Store(Work work) {
            this.work = work;
        }

        public String prefix() {
            return "shop";
        }

        @Locked("item:#{#id}")
        Mono<String> buy(String id) {
            work.calls.incrementAndGet();
            return work.result;
        }

        @Locked("item:#{#id}")
        Flux<String> watch(String id) {
            return leaseName().repeat();
        }

        @Locked(name = "item:#{#id}", onBusy = OnBusy.SKIP)
        Mono<String> buyIfFree(String id) {
            return buy(id);
        }

        @Locked(name = "item:#{#id}", onBusy = OnBusy.SKIP)
        Flux<String> watchIfFree(String id) {
            return buy(id).repeat(1);
        }

        @Locked(name = "item:#{#id}", onBusy = OnBusy.FAIL)
        Mono<String> buyNow(String id) {
            return buy(id);
        }

        @Locked(name = "item:#{#id}", onBusy = OnBusy.FAIL)
        Flux<String> watchNow(String id) {
            return buy(id).repeat(1);
        }

        @Locked("item:#{#to}")
        @Locked(name = "item:#{#from}", onBusy = OnBusy.FAIL)
        Mono<List<Boolean>> swap(String from, String to) {
            return Mono.deferContextual(context -> Mono.just(List.of(
                    Lease.current(context, "item:" + from).isPresent(),
                    Lease.current(context, "item:" + to).isPresent())));
        }

        @Locked("item:a")
        @Locked(name = "item:#{#id}", waitTime = "${shop.hurry}")
        Mono<String> buyBoth(String id) {
            return leaseName();
        }

        @PaymentLocked(lease = "5s")
        Mono<String> pay(String id) {
            return leaseName();
        }

        @Locked(
                "#{#root.target.prefix()}:${shop.region}:#{#item.id()}:#{#p0.size() + 1}:#{@suffix}:#{#root.args.length}")
        Mono<String> computed(Item item) {
            return leaseName();
        }

        /** Uses parameters as properties. A property of the root hides a parameter of the same name. */
        @Locked(
                "item:#{item.id}:#{sizes[0]}:#{ {item.id}.![toUpperCase() + length()][0] }:#{method.name}:#{args.length}")
        Mono<String> properties(Item item, List<Integer> sizes, String method) {
            return leaseName();
        }

        @Locked("item:#{item}")
        Mono<String> unnamed(Object item) {
            return leaseName();
        }

        @Locked("day:#{@days.incrementAndGet()}")
        Mono<String> daily() {
            return leaseName();
        }

        @Locked("item:#{#root.method.name}")
        Mono<String> throwing() {
            throw new IllegalStateException("not even assembled");
        }

        @Retryable(maxRetries = 2, delay = 0)
        @Locked("item:a")
        Mono<Long> flaky(List<Long> tokens) {
            return token().doOnNext(tokens::add)
                    .flatMap(token ->
                            tokens.size() < 3 ? Mono.error(new IllegalStateException("try again")) : Mono.just(token));
        }
    }

    interface Rents {
        @Locked("rent:#{#what}")
        Mono<String> rent(String what);
    }

    static class RentsByHour implements Rents {
        @Override
        public Mono<String> rent(String renamed) {
            return leaseName();
        }
    }

    static class RentsByDay implements Rents {
        @Override
        @Locked("day:#{#what}")
        public Mono<String> rent(String what) {
            return Mono.deferContextual(
                    context -> Mono.just(Lease.current(context, "rent:" + what).isPresent() + " "
                            + Lease.current(context, "day:" + what).isPresent()));
        }
    }

    @Locked("type:#{#id}")
    static class LockedType {
        public Mono<String> covered(String id) {
            return leaseName();
        }

        @Locked("own:#{#id}")
        public Mono<String> own(String id) {
            return leaseName();
        }

        Mono<String> notPublic(String id) {
            return leaseName();
        }
    }

    /** Runs inside the lock's advice, and looks up its invocation as AspectJ advice does. */
    static final class InnerAdvice implements MethodInterceptor {
        final AtomicInteger calls = new AtomicInteger();

        @Override
        public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
            calls.incrementAndGet();
            ExposeInvocationInterceptor.currentInvocation();
            return invocation.proceed();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableResilientMethods
    static class Shops {
        @Bean
        Work work() {
            return new Work();
        }

        @Bean
        Store store(Work work) {
            return new Store(work);
        }

        @Bean
        Rents rents() {
            return new RentsByHour();
        }

        @Bean
        LockedType lockedType() {
            return new LockedType();
        }

        @Bean
        AtomicInteger days() {
            return new AtomicInteger();
        }

        @Bean
        String suffix() {
            return "x";
        }

        @Bean
        @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
        static DefaultPointcutAdvisor inner() {
            return new DefaultPointcutAdvisor(
                    new StaticMethodMatcherPointcut() {
                        @Override
                        public boolean matches(Method method, Class<?> targetClass) {
                            return Store.class.isAssignableFrom(targetClass) && !ReflectionUtils.isObjectMethod(method);
                        }
                    },
                    new InnerAdvice());
        }
    }

    private final List<Disposable> open = new ArrayList<>();

    @AfterEach
    void end() {
        open.forEach(Disposable::dispose);
    }

    private static ApplicationContextRunner shops() {
        return withLocks().withUserConfiguration(Shops.class).withPropertyValues("shop.region=eu", "shop.hurry=5m");
    }

    private static Lease otherHolder(ConfigurableApplicationContext context) {
        return get(context.getBean(LockClient.class).acquire(OTHERS));
    }

    private static boolean isHeld(ConfigurableApplicationContext context, String name) {
        return context.getBean(InMemoryLockBackend.class).heldBy(name).isPresent();
    }

    @Test
    @DisplayName("spans subscription to termination, and each subscription is an attempt")
    void spansTheSubscription() {
        shops().run(context -> {
            Work work = context.getBean(Work.class);
            work.result = Mono.zip(leaseName(), token()).map(Object::toString);
            Mono<String> bought = context.getBean(Store.class).buy("a");

            assertThat(work.calls).hasValue(0);
            assertThat(isHeld(context, "item:a")).isFalse();

            String first = get(bought);
            String second = get(bought);

            assertThat(first).startsWith("[item:a,").isNotEqualTo(second);
            assertThat(work.calls).hasValue(2);
            assertThat(isHeld(context, "item:a")).isFalse();
            assertThat(context.getBean(LockEvents.class).all)
                    .containsExactly("granted item:a in item", "granted item:a in item");
        });
    }

    @Test
    @DisplayName("admits one caller at a time, and releases the lock on a cancel")
    void admitsOneCallerAtATime() {
        shops().run(context -> {
            Store store = context.getBean(Store.class);
            Work work = context.getBean(Work.class);
            Sinks.One<String> slow = Sinks.one();
            work.result = slow.asMono();
            List<String> values = new ArrayList<>();

            open.add(store.buy("a").subscribe(values::add));
            Mono<String> next = store.buy("a");
            open.add(next.subscribe(values::add));
            assertThat(isHeld(context, "item:a")).isTrue();
            assertThat(work.calls).hasValue(1);

            work.result = Mono.never();
            slow.tryEmitValue("first").orThrow();
            waitUntil(() -> work.calls.get() >= 2);
            assertThat(values).containsExactly("first");
            assertThat(isHeld(context, "item:a")).isTrue();

            open.get(1).dispose();
            waitUntil(() -> !isHeld(context, "item:a"));
        });
    }

    @Test
    @DisplayName("releases the lock after an error, also if the method throws")
    void releasesTheLockAfterAnError() {
        shops().run(context -> {
            Store store = context.getBean(Store.class);
            Work work = context.getBean(Work.class);
            work.result = Mono.error(new IllegalArgumentException("sold out"));

            assertThatThrownBy(() -> get(store.buy("a"))).hasMessage("sold out");
            Mono<String> throwing = store.throwing();
            assertThatThrownBy(() -> get(throwing)).hasMessage("not even assembled");
            assertThat(context.getBean(LockEvents.class).all).hasSize(2);
            assertThat(isHeld(context, "item:a")).isFalse();
            assertThat(isHeld(context, "item:throwing")).isFalse();
        });
    }

    @Test
    @DisplayName("holds the lock for a Flux until the subscriber cancels")
    void holdsTheLockUntilAFluxIsCancelled() {
        shops().run(context -> {
            assertThat(get(context.getBean(Store.class).watch("a").take(3).collectList()))
                    .containsExactly("item:a", "item:a", "item:a");
            assertThat(isHeld(context, "item:a")).isFalse();
        });
    }

    @Test
    @DisplayName("skips or fails without waiting if the lock is busy, as onBusy says")
    void skipsOrFailsIfTheLockIsBusy() {
        shops().run(context -> {
            Store store = context.getBean(Store.class);
            Work work = context.getBean(Work.class);
            Lease other = otherHolder(context);

            assertThat(store.buyIfFree("a").blockOptional(PATIENCE)).isEmpty();
            assertThat(store.watchIfFree("a").collectList().block(PATIENCE)).isEmpty();
            assertThatThrownBy(() -> store.buyNow("a").block(PATIENCE))
                    .isInstanceOfSatisfying(
                            LockTimeoutException.class,
                            e -> assertThat(e.waitTime()).isZero());
            assertThatThrownBy(() -> store.watchNow("a").collectList().block(PATIENCE))
                    .isInstanceOf(LockTimeoutException.class);
            assertThat(work.calls).hasValue(0);

            other.release().block(PATIENCE);
            assertThat(store.buyIfFree("a").block(PATIENCE)).isEqualTo("item:a");
            assertThat(store.watchIfFree("a").collectList().block(PATIENCE)).hasSize(2);
            assertThat(store.buyNow("a").block(PATIENCE)).isEqualTo("item:a");
            assertThat(store.watchNow("a").collectList().block(PATIENCE)).hasSize(2);
            work.result = Mono.empty();
            assertThat(store.buyNow("a").blockOptional(PATIENCE)).isEmpty();
            assertThat(store.watchNow("a").collectList().block(PATIENCE)).isEmpty();
        });
    }

    @Test
    @DisplayName("takes several locks in the order of their names, all or none, and each name once")
    void takesSeveralLocksInNameOrder() {
        shops().run(context -> {
            Store store = context.getBean(Store.class);
            LockEvents events = context.getBean(LockEvents.class);

            assertThat(get(store.swap("b", "a"))).containsExactly(true, true);
            assertThat(get(store.swap("a", "b"))).containsExactly(true, true);
            assertThat(events.all)
                    .map(event -> event.substring(0, "granted item:x".length()))
                    .containsExactly("granted item:a", "granted item:b", "granted item:a", "granted item:b");
            assertThat(get(store.swap("a", "a"))).containsExactly(true, true);
            assertThat(events.all).hasSize(5).last().isEqualTo("granted item:a in item");

            Lease other = otherHolder(context);
            assertThatThrownBy(() -> get(store.swap("a", "b"))).isInstanceOf(LockTimeoutException.class);
            assertThat(isHeld(context, "item:b")).isFalse();
            other.release().block(PATIENCE);
            Lease last = get(context.getBean(LockClient.class).acquire(OTHERS.name("item:z")));
            assertThatThrownBy(() -> get(store.swap("z", "b"))).isInstanceOf(LockTimeoutException.class);
            assertThat(isHeld(context, "item:b")).isFalse();
            last.release().block(PATIENCE);
        });
    }

    @Test
    @DisplayName("waits no longer for several locks than for one")
    void sharesOneWaitTimeBetweenSeveralLocks() {
        Duration waited = Duration.ofMillis(20);
        for (String hurry : List.of("5m", "10ms")) {
            RecordedRequests requests = new RecordedRequests();
            shops().withBean(RecordedRequests.class, () -> requests)
                    .withPropertyValues("shop.hurry=" + hurry)
                    .run(context -> {
                        Lease other = otherHolder(context);
                        Mono<String> both =
                                context.getBean(Store.class).buyBoth("b").cache();
                        open.add(both.subscribe(value -> {}, failed -> {}));
                        Mono.delay(waited).then(other.release()).block(PATIENCE);

                        if (hurry.equals("5m")) {
                            assertThat(get(both)).isEqualTo("item:b");
                            assertThat(requests.all).hasSize(2);
                            assertThat(requests.all.get(1).waitTime())
                                    .isLessThanOrEqualTo(Duration.ofMinutes(5).minus(waited));
                        } else {
                            assertThatThrownBy(() -> get(both))
                                    .isInstanceOf(LockTimeoutException.class)
                                    .hasMessageContainingAll("item:b", "10ms");
                            assertThat(requests.all).hasSize(1);
                        }
                        assertThat(isHeld(context, "item:a")).isFalse();
                    });
        }
    }

    /** Records the requests of the locked methods. */
    static final class RecordedRequests implements BeanPostProcessor {
        final List<LockRequest> all = new CopyOnWriteArrayList<>();

        @Override
        public Object postProcessAfterInitialization(Object bean, String beanName) {
            return bean instanceof LockClient locks
                    ? new DelegatingLockClient(locks) {
                        @Override
                        public <T> Mono<T> withLock(
                                LockRequest request, Function<? super Lease, ? extends Mono<? extends T>> work) {
                            all.add(request);
                            return super.withLock(request, work);
                        }
                    }
                    : bean;
        }
    }

    @Test
    @DisplayName("computes names from parameters, beans, the target and properties")
    void computesTheLockName() {
        shops().run(context -> {
            Store store = context.getBean(Store.class);

            assertThat(get(store.computed(new Item("a", 2)))).isEqualTo("shop:eu:a:3:x:1");
            assertThat(get(store.properties(new Item("a", 2), List.of(7), "no")))
                    .isEqualTo("item:a:7:A1:properties:3");
            assertThatThrownBy(() -> get(store.unnamed(new Item("a", 2))))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageStartingWith("#{item} in the lock name 'item:#{item}' cannot be computed: ");
            Mono<String> daily = store.daily();
            assertThat(get(daily)).isEqualTo("day:1");
            assertThat(get(daily)).isEqualTo("day:2");
            assertThatThrownBy(() -> get(store.buy(nullString())))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessage(
                            "#{#id} in the lock name 'item:#{#id}' is null; pass a value, or give the expression a default with ?:");
            assertThatThrownBy(() -> get(store.buy("a\nb")))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("control characters");
        });
    }

    @SuppressWarnings("NullAway") // a caller can pass null by mistake
    private static String nullString() {
        return null;
    }

    @Test
    @DisplayName("works as a meta-annotation, with the settings of a profile")
    void worksAsAMetaAnnotation() {
        shops().run(context -> {
            assertThat(get(context.getBean(Store.class).pay("a"))).isEqualTo("payment:a");
            assertThat(context.getBean(LockEvents.class).all).containsExactly("granted payment:a in payments");
        });
    }

    @Test
    @DisplayName("is found on an interface, and uses the interface's parameter names with either kind of proxy")
    void isFoundOnAnInterface() {
        for (String proxyTargetClass : List.of("true", "false")) {
            withLocks()
                    .withBean(Rents.class, RentsByHour::new)
                    .withPropertyValues("spring.aop.proxy-target-class=" + proxyTargetClass)
                    .run(context -> assertThat(get(context.getBean(Rents.class).rent("car")))
                            .as(proxyTargetClass)
                            .isEqualTo("rent:car"));
        }
    }

    @Test
    @DisplayName("on a method replaces the annotation of the overridden method")
    void replacesTheAnnotationOfAnOverriddenMethod() {
        withLocks()
                .withBean(Rents.class, RentsByDay::new)
                .run(context -> assertThat(get(context.getBean(Rents.class).rent("car")))
                        .isEqualTo("false true"));
    }

    @Test
    @DisplayName("on a type applies to its public methods that have no annotation of their own")
    void onATypeAppliesToPublicMethods() {
        shops().run(context -> {
            LockedType bean = context.getBean(LockedType.class);

            assertThat(get(bean.covered("a"))).isEqualTo("type:a");
            assertThat(get(bean.own("a"))).isEqualTo("own:a");
            assertThat(get(bean.notPublic("a"))).isEqualTo("none");
        });
    }

    @Test
    @DisplayName("runs inside a retry, so each attempt acquires the lock again")
    void acquiresTheLockForEachRetry() {
        shops().run(context -> {
            List<Long> tokens = new ArrayList<>();

            assertThat(get(context.getBean(Store.class).flaky(tokens))).isEqualTo(tokens.get(2));
            assertThat(tokens).hasSize(3).doesNotHaveDuplicates().isSorted();
        });
    }

    @Test
    @DisplayName("calls inner advice for each subscription, and exposes the invocation on the thread that got the lock")
    void callsInnerAdviceForEachSubscription() {
        shops().run(context -> {
            Mono<String> bought = context.getBean(Store.class).buy("a").subscribeOn(Schedulers.parallel());
            InnerAdvice inner = (InnerAdvice)
                    context.getBean("inner", DefaultPointcutAdvisor.class).getAdvice();

            assertThat(get(bought)).isEqualTo("item:a");
            assertThat(get(bought)).isEqualTo("item:a");
            assertThat(inner.calls).hasValue(2);
        });
    }

    @Test
    @DisplayName("reuses a lock that its caller already holds")
    void reenters() {
        shops().run(context -> {
            Store store = context.getBean(Store.class);
            LockClient locks = context.getBean(LockClient.class);

            String bought = get(locks.withLock(OTHERS, lease -> store.buy("a")));

            assertThat(bought).isEqualTo("item:a");
        });
    }
}
