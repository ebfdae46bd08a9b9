package io.reactivelock.speed.spring;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.observation.DefaultMeterObservationHandler;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.micrometer.LockMetrics;
import io.reactivelock.micrometer.LockObservations;
import io.reactivelock.redis.RedisLockBackend;
import io.reactivelock.speed.harness.LockNames;
import io.reactivelock.speed.subject.Subject;
import io.reactivelock.spring.LockProfiles;
import io.reactivelock.spring.Locked;
import io.reactivelock.spring.locked.LockedAutoConfiguration;
import java.util.Map;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The ways to run work under a lock, with and without instrumentation. */
public enum LockForm {
    /** {@code withLock}. */
    WITH_LOCK("withLock") {
        @Override
        OpenForm open(String redis) {
            return withLock(redis, UnaryOperator.identity(), UnaryOperator.identity());
        }
    },
    /** A method with {@code @Locked}. */
    LOCKED("@Locked") {
        @Override
        OpenForm open(String redis) {
            LockClient locks = LockClient.create(RedisLockBackend.create(redis));
            AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
            context.registerBean(LockClient.class, () -> locks);
            context.registerBean(LockProfiles.class, () -> new LockProfiles(request("defaults"), Map.of()));
            context.register(LockedAutoConfiguration.class, Work.class);
            context.refresh();
            Work work = context.getBean(Work.class);
            return new OpenForm(work::under, () -> {
                context.close();
                locks.close().block();
            });
        }
    },
    /** {@code withLock} on a client that records meters. */
    METERS("withLock, meters") {
        @Override
        OpenForm open(String redis) {
            MeterRegistry registry = new SimpleMeterRegistry();
            return withLock(redis, options -> options.observer(LockMetrics.create(registry)), UnaryOperator.identity());
        }
    },
    /** {@code withLock} on an observed client without an observation handler. */
    OBSERVATIONS_OFF("withLock, observations without a handler") {
        @Override
        OpenForm open(String redis) {
            ObservationRegistry registry = ObservationRegistry.create();
            return withLock(redis, UnaryOperator.identity(), locks -> LockObservations.observe(locks, registry));
        }
    },
    /** {@code withLock} of an observed client, whose observations become timers. */
    OBSERVATIONS("withLock, observations") {
        @Override
        OpenForm open(String redis) {
            return withLock(redis, UnaryOperator.identity(), locks -> LockObservations.observe(locks, timed()));
        }
    },
    /** {@code withLock} with two hand-written observations, which shows the cost of Micrometer itself. */
    BARE_OBSERVATIONS("withLock, two bare observations") {
        @Override
        OpenForm open(String redis) {
            LockClient locks = LockClient.create(RedisLockBackend.create(redis));
            ObservationRegistry registry = timed();
            return new OpenForm(
                    name -> Mono.defer(() -> {
                        Observation acquire = observation("acquire", name, registry);
                        return locks.withLock(request(name), lease -> {
                            Observation hold = observation("hold", name, registry);
                            acquire.stop();
                            return DONE.doFinally(end -> hold.stop());
                        });
                    }),
                    () -> locks.close().block());
        }
    };

    private final String title;

    LockForm(String title) {
        this.title = title;
    }

    String title() {
        return title;
    }

    /** Opens a client with its own connections. */
    abstract OpenForm open(String redis);

    /** The Spring bean with the annotated method. */
    static class Work {
        /** Works under a lock. */
        @Locked(name = "#{#name}", fenced = Locked.Fencing.FALSE)
        public Mono<Boolean> under(String name) {
            return DONE;
        }
    }

    /**
     * An open client for one form.
     *
     * @param cycle acquires an uncontended lock, runs the work and releases the lock
     * @param end closes the client's resources and blocks until they are closed
     */
    record OpenForm(Function<String, Mono<Boolean>> cycle, Runnable end) {
        void run(int count, int inFlight) {
            Flux.range(0, count)
                    .flatMap(i -> cycle.apply(NAMES.of(i)), inFlight)
                    .blockLast();
        }
    }

    private static final Mono<Boolean> DONE = Mono.just(true);
    private static final LockNames NAMES = new LockNames(8_192);

    private static ObservationRegistry timed() {
        ObservationRegistry registry = ObservationRegistry.create();
        registry.observationConfig()
                .observationHandler(DefaultMeterObservationHandler.builder(new SimpleMeterRegistry())
                        .build());
        return registry;
    }

    /** Starts an observation with as many key values as a lock observation has. */
    private static Observation observation(String phase, String name, ObservationRegistry registry) {
        return Observation.createNotStarted(phase, registry)
                .lowCardinalityKeyValue("lock", "free")
                .lowCardinalityKeyValue("outcome", "unknown")
                .highCardinalityKeyValue("lock.name", name)
                .highCardinalityKeyValue("lock.token", "none")
                .start();
    }

    private static LockRequest request(String name) {
        return LockRequest.of(name).leaseTime(Subject.LEASE_TIME).waitTime(Subject.WAIT_TIME);
    }

    private static OpenForm withLock(
            String redis, UnaryOperator<LockClientOptions> options, UnaryOperator<LockClient> decorated) {
        LockClient locks = decorated.apply(
                LockClient.create(RedisLockBackend.create(redis), options.apply(LockClientOptions.defaults())));
        return new OpenForm(
                name -> locks.withLock(request(name), lease -> DONE),
                () -> locks.close().block());
    }
}
