package io.reactivelock.spring.internal.aop;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.spring.locked.LockedContexts.leaseName;
import static io.reactivelock.spring.locked.LockedContexts.withLocks;
import static io.reactivelock.spring.locked.LockedContexts.withoutLocks;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.reactivelock.DelegatingLockClient;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.spring.LeaderOnly;
import io.reactivelock.spring.Locked;
import io.reactivelock.spring.Locked.OnBusy;
import io.reactivelock.spring.locked.AdvanceLog;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivex.rxjava3.core.Single;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.aop.support.AopUtils;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.http.ResponseEntity;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.context.request.async.DeferredResult;
import org.springframework.web.servlet.mvc.method.annotation.StreamingResponseBody;
import reactor.core.publisher.ConnectableFlux;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

@DisplayName("@Locked at startup")
class LockedChecksTest {
    static class Blocking {
        @Locked("a")
        public String blocking() {
            return "done";
        }
    }

    static class Pending {
        @Locked("a")
        public Future<String> pending() {
            return new CompletableFuture<>();
        }
    }

    static class DefersItsHandler {
        @Locked("a")
        @PostMapping("/sales")
        public Callable<String> sell() {
            return () -> "sold";
        }
    }

    static class StreamsItsBody {
        @Locked("a")
        public ResponseEntity<StreamingResponseBody> sell() {
            return ResponseEntity.ok(out -> out.write(1));
        }
    }

    static class DefersItsResult {
        @Locked("a")
        public DeferredResult<String> sell() {
            return new DeferredResult<>();
        }
    }

    static class ClaimsATask {
        @Locked("a")
        public Callable<String> claim() {
            return () -> "done";
        }

        @Locked("a")
        @PostMapping("/sales")
        public ResponseEntity<?> sell() {
            return ResponseEntity.ok("sold");
        }
    }

    @Test
    @DisplayName("accepts a finished response, and a Callable that no handler returns")
    void acceptsAFinishedResponseAndAClaimedTask() {
        withLocks().withBean(ClaimsATask.class).run(context -> {
            assertThat(context.getBean(ClaimsATask.class).claim().call()).isEqualTo("done");
            assertThat(context.getBean(ClaimsATask.class).sell().getBody()).isEqualTo("sold");
        });
    }

    static class SendsPreparedData {
        @Locked(name = "a", fenced = Locked.Fencing.FALSE)
        public StreamingResponseBody download() {
            return out -> out.write(1);
        }

        @Locked(name = "a", fenced = Locked.Fencing.FALSE)
        public ResponseEntity<Flux<String>> list() {
            return ResponseEntity.ok(Flux.just("sold"));
        }
    }

    @Test
    void acceptsAStreamedResponseOfAnUnfencedMethod() {
        withLocks().withBean(SendsPreparedData.class).run(context -> {
            assertThat(context.getBean(SendsPreparedData.class).download()).isNotNull();
            assertThat(context.getBean(SendsPreparedData.class).list().hasBody())
                    .isTrue();
        });
    }

    static class SkipsANumber {
        @Locked(name = "a", onBusy = Locked.OnBusy.SKIP)
        public int count() {
            return 1;
        }
    }

    static class Eager {
        @Locked("a")
        public CompletableFuture<String> eager() {
            return new CompletableFuture<>();
        }
    }

    static class TooSpecial {
        @Locked("a")
        public ConnectableFlux<String> connectable() {
            return Flux.<String>empty().publish();
        }
    }

    static class NeverEmpty {
        @Locked(name = "a", onBusy = OnBusy.SKIP)
        public Single<String> single() {
            return Single.just("a");
        }
    }

    static class Hidden {
        @Locked("a")
        private Mono<String> hidden() {
            return leaseName();
        }

        public Mono<String> visible() {
            return hidden();
        }
    }

    static class Static {
        @Locked("a")
        public static Mono<String> noInstance() {
            return leaseName();
        }
    }

    static class Closed {
        @Locked("a")
        public final Mono<String> closed() {
            return leaseName();
        }
    }

    static class NoName {
        @Locked
        public Mono<String> unnamed() {
            return leaseName();
        }
    }

    static class Misspelt {
        @Locked("item:#{#idd}")
        public Mono<String> buy(String id) {
            return leaseName();
        }
    }

    static class MisspeltProperty {
        @Locked("item:#{idd}")
        public Mono<String> buy(String id) {
            return leaseName();
        }
    }

    static class Braces {
        @Locked("item:{id}")
        public void buy(String id) {}
    }

    static class BareExpression {
        @Locked("'item:' + id")
        public void buy(String id) {}
    }

    static class HashTags {
        @Locked("{slot}:item:#{#id}")
        public Mono<String> constant(String id) {
            return leaseName();
        }

        @Locked("{order}:#{#order}")
        public Mono<String> likeTheParameter(String order) {
            return leaseName();
        }
    }

    public record Cart(List<String> skus) {}

    static class JoinedParameter {
        @Locked("item:#{#skus}")
        public void buy(String... skus) {}
    }

    static class JoinedProperty {
        @Locked("#{'item:' + cart.skus}")
        public void buy(Cart cart) {}
    }

    static class JoinedProjection {
        @Locked("item:#{#carts.![skus[0]]}")
        public void buy(List<Cart> carts) {}
    }

    static class NoUnit {
        @Locked(name = "a", holdAtLeast = "20")
        public void buy() {}
    }

    static class Months {
        @Locked(name = "a", maxHold = "30M")
        public void buy() {}
    }

    static class JobOnEachInstance {
        @Scheduled(cron = "0 0 3 * * *")
        @Locked("a")
        public void report() {}
    }

    static class PlainJobs {
        @Scheduled(cron = "0 0 3 * * *")
        @Locked(name = "a", holdAtLeast = "20s")
        public void held() {}

        @Scheduled(cron = "-")
        @Locked("b")
        public void disabled() {}

        @Scheduled(fixedDelay = 1000)
        @Locked("c")
        public void polling() {}

        @Scheduled(cron = "0 0 3 * * *")
        @LeaderOnly("leader")
        @Locked("d")
        public void led() {}
    }

    static class Unparsable {
        @Locked("item:#{#id +}")
        public Mono<String> buy(String id) {
            return leaseName();
        }
    }

    static class NotATemplate {
        @Locked("#id")
        public Mono<String> buy(String id) {
            return leaseName();
        }
    }

    static class BadName {
        @Locked("a\tb")
        public Mono<String> buy() {
            return leaseName();
        }
    }

    static class NoProperty {
        @Locked("${no.such.property}:a")
        public Mono<String> buy() {
            return leaseName();
        }
    }

    static class NoWait {
        @Locked(name = "a", waitTime = "0s")
        public void buy() {}
    }

    static class EachOfNothing {
        @Locked(name = "item", each = true)
        public void buy() {}
    }

    static class BadDuration {
        @Locked(name = "a", leaseTime = "${lease}")
        public Mono<String> buy() {
            return leaseName();
        }
    }

    static class HoldsTooLong {
        @Locked(name = "a", leaseTime = "10s", holdAtLeast = "11s")
        public Mono<String> buy() {
            return leaseName();
        }
    }

    static class NoProfile {
        @Locked(name = "a", profile = "shipments")
        public Mono<String> buy() {
            return leaseName();
        }
    }

    @Locked("a")
    static class StreamingType {
        public Mono<String> reactive() {
            return leaseName();
        }

        public Stream<String> lazy() {
            return Stream.of("done");
        }
    }

    public static class Fine {
        @Locked(name = "a", leaseTime = "5s", holdAtLeast = "4s", waitTime = "1s", maxHold = "PT1M")
        public Mono<String> buy() {
            return leaseName();
        }

        public String blocking() {
            return "done";
        }
    }

    static class WithoutAnnotations {
        public String blocking() {
            return "done";
        }
    }

    static Stream<Arguments> broken() {
        return Stream.of(
                Arguments.of(
                        new Pending(),
                        "@Locked(\"a\") on " + Pending.class.getName()
                                + ".pending: it returns java.util.concurrent.Future, whose work would continue"),
                Arguments.of(new DefersItsHandler(), "java.util.concurrent.Callable, whose work would continue"),
                Arguments.of(new StreamsItsBody(), "StreamingResponseBody, whose work would continue"),
                Arguments.of(new DefersItsResult(), "DeferredResult, whose work would continue"),
                Arguments.of(new SkipsANumber(), "int cannot be empty"),
                Arguments.of(
                        new StreamingType(), ".lazy: it returns java.util.stream.Stream, whose work would continue"),
                Arguments.of(new Eager(), "it returns java.util.concurrent.CompletableFuture, which starts eagerly"),
                Arguments.of(new TooSpecial(), "it returns reactor.core.publisher.ConnectableFlux"),
                Arguments.of(new NeverEmpty(), "io.reactivex.rxjava3.core.Single cannot be empty"),
                Arguments.of(new Hidden(), "a private or static method cannot be intercepted"),
                Arguments.of(new Static(), "a private or static method cannot be intercepted"),
                Arguments.of(new Closed(), "a final method cannot be intercepted by a subclass"),
                Arguments.of(new NoName(), "the lock name is missing"),
                Arguments.of(new Misspelt(), "the expression uses #idd, but the parameters are [#a0, #id, #p0]"),
                Arguments.of(new MisspeltProperty(), "the expression uses idd, but the parameters are [#a0, #id, #p0]"),
                Arguments.of(new Unparsable(), "the lock name cannot be parsed"),
                Arguments.of(
                        new NotATemplate(), "'#id' is plain text in this lock name and is not evaluated; write #{#id}"),
                Arguments.of(new Braces(), "'id' is plain text in this lock name, so calls with different values"),
                Arguments.of(new BareExpression(), "write #{#id} to lock each value"),
                Arguments.of(new JoinedParameter(), "add each = true"),
                Arguments.of(new JoinedProperty(), "add each = true"),
                Arguments.of(new JoinedProjection(), "add each = true"),
                Arguments.of(new NoUnit(), "holdAtLeast=20 has no unit"),
                Arguments.of(new Months(), "maxHold=30M means minutes, not months"),
                Arguments.of(new JobOnEachInstance(), "would run once on each instance; add oncePerPeriod = true"),
                Arguments.of(new BadName(), "no control characters"),
                Arguments.of(new NoProperty(), "no.such.property"),
                Arguments.of(new NoWait(), "@Locked(onBusy = Locked.OnBusy.SKIP) or FAIL"),
                Arguments.of(new EachOfNothing(), "each = true needs exactly one expression"),
                Arguments.of(new BadDuration(), "leaseTime 'ten seconds' is not a duration"),
                Arguments.of(
                        new HoldsTooLong(), "the minimum hold time must be at most the lease time (10s), but was 11s"),
                Arguments.of(
                        new NoProfile(), "unknown profile 'shipments'; reactive-lock.profiles defines [payments]"));
    }

    @ParameterizedTest
    @MethodSource("broken")
    @DisplayName("names the class, the method and the broken rule")
    void namesTheMethodAndTheBrokenRule(Object bean, String rule) {
        with(withLocks().withPropertyValues("lease=ten seconds"), bean)
                .run(context -> assertThat(analysis(context.getStartupFailure()).getDescription())
                        .startsWith("@Locked(\"")
                        .contains(" on " + bean.getClass().getName() + ".")
                        .contains(rule));
    }

    @Test
    void advisesMakingAPrivateOrStaticMethodAPublicInstanceMethod() {
        for (Object bean : List.of(new Hidden(), new Static())) {
            with(withLocks(), bean)
                    .run(context -> assertThat(
                                    analysis(context.getStartupFailure()).getAction())
                            .contains("public instance method")
                            .doesNotContain("Mono"));
        }
    }

    @Test
    void acceptsADurationWithAByteOrderMark() {
        with(withLocks().withPropertyValues("lease=\uFEFF10s"), new BadDuration())
                .run(context -> assertThat(context).hasNotFailed());
    }

    @SuppressWarnings("unchecked")
    private static <T> ApplicationContextRunner with(ApplicationContextRunner runner, T bean) {
        return runner.withBean((Class<T>) bean.getClass(), () -> bean);
    }

    private static FailureAnalysis analysis(@Nullable Throwable startupFailure) {
        Throwable failure = Objects.requireNonNull(startupFailure, "the application started");
        while (!(failure instanceof InvalidLockedException)) {
            failure = Objects.requireNonNull(failure.getCause(), "another failure");
        }
        return ((InvalidLockedException) failure).analysis();
    }

    @Test
    void acceptsBracesAsAHashTag() {
        withLocks().withBean(HashTags.class).run(context -> {
            HashTags bean = context.getBean(HashTags.class);
            assertThat(bean.constant("a").block(PATIENCE)).isEqualTo("{slot}:item:a");
            assertThat(bean.likeTheParameter("a").block(PATIENCE)).isEqualTo("{order}:a");
        });
    }

    @Test
    void acceptsJobsThatOtherInstancesDoNotRepeat() {
        withLocks().withBean(PlainJobs.class).run(context -> assertThat(context).hasNotFailed());
    }

    @Test
    @DisplayName("says how to get the names of parameters that are not in the class file")
    void explainsMissingParameterNames() throws NoSuchMethodException {
        // the JDK is compiled without -parameters
        assertThatIllegalArgumentException()
                .isThrownBy(
                        () -> LockNameTemplate.parse("item:#{#str}", String.class.getMethod("concat", String.class)))
                .withMessageContaining("-parameters");
        LockNameTemplate.parse("item:#{#p0}", String.class.getMethod("concat", String.class));
    }

    @Test
    @DisplayName("rejects a request outside the backend's limits, before anything is sent")
    void rejectsARequestOutsideTheBackendsLimits() {
        withoutLocks()
                .withBean(
                        LockClient.class,
                        () -> new DelegatingLockClient(LockClient.create(InMemoryLockBackend.create())) {
                            @Override
                            public Mono<Lease> tryAcquire(LockRequest request) {
                                throw new IllegalArgumentException("the lease time with this backend is a day, not 5s");
                            }
                        })
                .withBean(Fine.class)
                .run(context -> assertThat(analysis(context.getStartupFailure()).getDescription())
                        .contains("the lease time with this backend is a day, not 5s"));
    }

    @Test
    @DisplayName("fails without a client, or with several guards and no primary one")
    void failsWithoutAClientOrAUniqueGuard() {
        withoutLocks()
                .withBean(Fine.class)
                .run(context -> assertThat(analysis(context.getStartupFailure()).getDescription())
                        .contains("there is no LockClient bean"));
        withLocks()
                .withBean(Fine.class)
                .withBean("one", FencingGuard.class, AdvanceLog::new)
                .withBean("two", FencingGuard.class, AdvanceLog::new)
                .run(context -> assertThat(analysis(context.getStartupFailure()).getDescription())
                        .contains("[one, two]", "guard = "));
    }

    @Test
    @DisplayName("leaves other beans alone, and is off when locks are disabled")
    void leavesOtherBeansAloneAndCanBeDisabled() {
        withLocks().withBean(Fine.class).withBean(WithoutAnnotations.class).run(context -> {
            assertThat(AopUtils.isAopProxy(context.getBean(Fine.class))).isTrue();
            assertThat(AopUtils.isAopProxy(context.getBean(WithoutAnnotations.class)))
                    .isFalse();
        });
        withoutLocks()
                .withBean(Blocking.class)
                .withPropertyValues("reactive-lock.enabled=false")
                .run(context ->
                        assertThat(context.getBean(Blocking.class).blocking()).isEqualTo("done"));
    }
}
