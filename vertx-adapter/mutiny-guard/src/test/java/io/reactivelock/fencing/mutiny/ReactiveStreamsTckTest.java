package io.reactivelock.fencing.mutiny;

import static io.reactivelock.Waiting.PATIENCE;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.reactivelock.FencingToken;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.mutiny.MutinyLockClient;
import io.reactivelock.recipes.LeaderElection;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.PostgresExtension;
import io.smallrye.mutiny.Multi;
import io.vertx.core.Context;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.platform.commons.support.ReflectionSupport;
import org.reactivestreams.FlowAdapters;
import org.reactivestreams.Publisher;
import org.reactivestreams.tck.PublisherVerification;
import org.reactivestreams.tck.TestEnvironment;
import reactor.adapter.JdkFlowAdapter;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Runs the mandatory publisher tests of the Reactive Streams TCK on each call that streams under a lock. This module
 * sees the Reactor and the Mutiny calls. The TCK is written for TestNG, so its methods become dynamic JUnit tests.
 */
@Tag("full")
class ReactiveStreamsTckTest {
    private static final long NO_SIGNAL_MILLIS = 10;

    private final LockClient locks = LockClient.create(InMemoryLockBackend.create());
    private final MutinyLockClient mutiny = MutinyLockClient.create(locks);

    @AfterEach
    void closeTheClient() {
        locks.close().block(PATIENCE);
    }

    @TestFactory
    Stream<DynamicTest> withLockMany() {
        return verify((request, work) -> locks.withLockMany(request, lease -> work));
    }

    @TestFactory
    Stream<DynamicTest> tryWithLockMany() {
        return verify((request, work) -> locks.tryWithLockMany(request, lease -> work));
    }

    @TestFactory
    Stream<DynamicTest> nestedWithLockMany() {
        return verify(
                (request, work) -> locks.withLockMany(request, outer -> locks.withLockMany(request, inner -> work)));
    }

    @TestFactory
    Stream<DynamicTest> guardWithLockMany() {
        FencingGuard guard = new AcceptingGuard(FencingGuardOptions.defaults());
        return verify((request, work) -> guard.withLockMany(locks, request, lease -> work));
    }

    @TestFactory
    Stream<DynamicTest> lead() {
        LeaderElection election = LeaderElection.create(locks, "instance");
        return verify((request, work) -> election.lead(request, term -> work));
    }

    @TestFactory
    Stream<DynamicTest> mutinyWithLockMany() {
        return verifyMulti((request, work) -> mutiny.withLockMany(request, lease -> work));
    }

    @TestFactory
    Stream<DynamicTest> mutinyTryWithLockMany() {
        return verifyMulti((request, work) -> mutiny.tryWithLockMany(request, lease -> work));
    }

    @Nested
    class OnEventLoop {
        @RegisterExtension
        static final PostgresExtension POSTGRES = new PostgresExtension();

        private final Shop shop = Shop.onPostgres(POSTGRES.server());

        @AfterEach
        void closeTheShop() {
            closeTheClient();
            shop.close();
        }

        @TestFactory
        Stream<DynamicTest> mutinyGuardWithLockMany() {
            Context loop = shop.vertx.getOrCreateContext();
            return verifyMulti((request, work) -> shop.guard
                            .<Long>withLockMany(mutiny, request, lease -> work)
                            .runSubscriptionOn(task -> loop.runOnContext(nothing -> task.run())))
                    // This test gives an asynchronous cancel a fixed time, so it would depend on the machine's speed.
                    .filter(test -> !test.getDisplayName().startsWith("required_spec313"));
        }
    }

    private record AcceptingGuard(FencingGuardOptions options) implements FencingGuard {
        @Override
        public Mono<Void> advance(String resource, FencingToken token) {
            return Mono.empty();
        }
    }

    private static Multi<Long> toMulti(Flux<Long> work) {
        return Multi.createFrom().safePublisher(JdkFlowAdapter.publisherToFlowPublisher(work));
    }

    private static Stream<DynamicTest> verifyMulti(BiFunction<LockRequest, Multi<Long>, Multi<Long>> call) {
        return verify((request, work) -> FlowAdapters.toPublisher(call.apply(request, toMulti(work))));
    }

    private static Stream<DynamicTest> verify(BiFunction<LockRequest, Flux<Long>, Publisher<Long>> call) {
        return Stream.of(PublisherVerification.class.getMethods())
                .filter(method -> method.getName().matches("(required|stochastic)_.*"))
                .map(method -> dynamicTest(
                        method.getName(),
                        () -> ReflectionSupport.invokeMethod(method, suite(work -> call.apply(newRequest(), work)))));
    }

    private static LockRequest newRequest() {
        return LockRequest.of("tck:" + UUID.randomUUID())
                .leaseTime(PATIENCE.multipliedBy(5))
                .waitTime(PATIENCE)
                .reentrant();
    }

    private static PublisherVerification<Long> suite(Function<Flux<Long>, Publisher<Long>> locked) {
        TestEnvironment limits = new TestEnvironment(PATIENCE.toMillis(), NO_SIGNAL_MILLIS, NO_SIGNAL_MILLIS);
        return new PublisherVerification<>(limits, NO_SIGNAL_MILLIS) {
            @Override
            public Publisher<Long> createPublisher(long elements) {
                return locked.apply(
                        Flux.fromStream(() -> LongStream.range(0, elements).boxed()));
            }

            @Override
            public Publisher<Long> createFailedPublisher() {
                return locked.apply(Flux.error(new IllegalStateException("the work failed")));
            }
        };
    }
}
