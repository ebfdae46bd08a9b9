package io.reactivelock.vertx;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LeaseLostException;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientDisposedException;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.testkit.FaultyLockBackend;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testkit.LockFault;
import io.reactivelock.testkit.LockOperation;
import io.vertx.core.AbstractVerticle;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.internal.CloseFuture;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

@DisplayName("Acquires that race with the end of their verticle")
@Tag("full")
class UndeployRaceTest {
    private static final int RACES = Integer.getInteger("reactivelock.races", 10_000);
    private static final int NAMES = 8;

    /** A race needs two loops, and loops beyond the cores only wait for each other. */
    private static final int LOOPS =
            Math.max(2, Math.min(4, Runtime.getRuntime().availableProcessors()));

    private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(LOOPS));
    private final InMemoryLockBackend server = InMemoryLockBackend.create();
    private final FaultyLockBackend network = FaultyLockBackend.around(server, Schedulers.parallel());
    private final LockClient engine = LockClient.create(
            network,
            LockClientOptions.defaults()
                    .backOff(Duration.ofMillis(1), Duration.ofMillis(20))
                    .disposeTimeout(Duration.ofHours(1)));
    private final VertxLockClient locks = VertxLockClient.create(vertx, engine);
    private final ConcurrentLinkedQueue<Throwable> unexpected = new ConcurrentLinkedQueue<>();

    @AfterEach
    void close() {
        vertx.close().await();
    }

    private static LockRequest request(int i) {
        return LockRequest.of("lock-" + i % NAMES)
                .leaseTime(Duration.ofHours(1))
                .waitTime(Duration.ofHours(1));
    }

    /** Deploys a verticle that holds, releases or works under a lock, and undeploys it at a random moment. */
    private Mono<Void> race(int i) {
        AbstractVerticle verticle = new AbstractVerticle() {
            private @Nullable VertxLease kept;

            @Override
            public void start() {
                switch (i % 3) {
                    case 0 ->
                        locks.acquire(request(i))
                                .onSuccess(lease -> kept = lease)
                                .onFailure(UndeployRaceTest.this::note);
                    case 1 ->
                        locks.acquire(request(i)).compose(VertxLease::release).onFailure(UndeployRaceTest.this::note);
                    default ->
                        locks.withLock(request(i), lease -> vertx.timer(1)).onFailure(UndeployRaceTest.this::note);
                }
            }
        };
        Duration life = Duration.ofNanos(ThreadLocalRandom.current().nextInt(500_000));
        return Mono.fromCompletionStage(() -> vertx.deployVerticle(verticle).toCompletionStage())
                .delayElement(life, Schedulers.parallel())
                .flatMap(id -> Mono.fromCompletionStage(vertx.undeploy(id).toCompletionStage()));
    }

    private void note(Throwable failure) {
        if (!(failure instanceof LockClientDisposedException || failure instanceof LeaseLostException)) {
            unexpected.add(failure);
        }
    }

    @Test
    @DisplayName("A3, C4, G2, G7: leave no lock, no waiter, no close hook and no timer")
    void anUndeployAtAnyMomentLeavesNothingBehind() {
        for (LockOperation operation : LockOperation.values()) {
            network.always(operation, LockFault.delayReply(Duration.ofNanos(1)));
        }
        Flux.range(0, RACES).flatMap(this::race, 64).blockLast(PATIENCE);

        Mono.fromSupplier(this::left)
                .filter(String::isEmpty)
                .repeatWhenEmpty(attempts -> attempts.delayElements(Duration.ofMillis(5)))
                .timeout(PATIENCE, Mono.fromSupplier(() -> {
                    throw new AssertionError(left());
                }))
                .block();
        assertThat(unexpected).isEmpty();
        assertThat(closeHooks(locks.ends)).noneMatch(Hold.class::isInstance);
        // A close that had anything to wait for would wait for the dispose timeout of an hour.
        engine.close().block(PATIENCE);
    }

    @Test
    @DisplayName("G7: a finished call removes its close hook from its context")
    void aFinishedCallRemovesItsCloseHook() {
        ContextInternal context = ((VertxInternal) vertx).createEventLoopContext();
        Function<Integer, Future<?>> calls = i -> switch (i % 4) {
            case 0 -> locks.acquire(request(i)).compose(VertxLease::release);
            case 1 ->
                locks.tryAcquire(request(i))
                        .compose(lease -> lease.orElseThrow().release());
            case 2 -> locks.withLock(request(i), lease -> Future.succeededFuture());
            default ->
                locks.acquire(request(i))
                        .onSuccess(lease -> server.endLease(lease.name()))
                        .compose(VertxLease::lost);
        };
        for (int i = 0; i < 100; i++) {
            int number = i;
            Promise<Object> done = Promise.promise();
            context.runOnContext(
                    nothing -> calls.apply(number).<Object>mapEmpty().onComplete(done));
            done.future().await();
        }
        assertThat(closeHooks(context.closeFuture()).stream().filter(Hold.class::isInstance))
                .isEmpty();
        assertThat(closeHooks(locks.ends)).noneMatch(Hold.class::isInstance);
        engine.close().block(PATIENCE);
    }

    /** Reads the close hooks by reflection, because Vert.x has no getter for them. */
    private static Set<?> closeHooks(CloseFuture future) {
        try {
            Field children = CloseFuture.class.getDeclaredField("children");
            children.setAccessible(true);
            synchronized (future) {
                Map<?, ?> tied = (Map<?, ?>) children.get(future);
                return tied == null ? Set.of() : Set.copyOf(tied.keySet());
            }
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("CloseFuture has changed", e);
        }
    }

    private String left() {
        StringBuilder left = new StringBuilder();
        for (int i = 0; i < NAMES; i++) {
            String name = request(i).name();
            server.heldBy(name).ifPresent(holder -> left.append(name).append(" is held "));
            if (!server.waiters(name).isEmpty()) {
                left.append(name).append(" has a waiter ");
            }
        }
        return left.toString();
    }
}
