package io.reactivelock.testkit;

import static io.reactivelock.testkit.Replies.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Holder;
import io.reactivelock.Lease;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockException;
import io.reactivelock.LockRequest;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.LockBackend;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Scheduler;

/**
 * The fixture of a client test: one lock name, a client and its waiters behind a faulty network, and an observer with
 * direct access to the server.
 */
final class Scene implements AutoCloseable {
    /** Longer than any wait in a contract, so a lock that becomes free during a test was released. */
    private static final Duration LONG = Duration.ofMinutes(2);

    /** The longest wait for a lock or a close. It ends with a result a little before the limit of {@link ContractTime#real()}. */
    private static final Duration WAIT_TIME = Duration.ofSeconds(90);

    /** How long a lease of {@link #expiringRequest()} is valid. It ends within one wait even without a skip. */
    static final Duration VALIDITY = Duration.ofMinutes(1);

    final String name = LockBackendContract.newName();
    final FaultyLockBackend network;
    final LockSubject client;
    final LockBackend observer;
    private final LockBackend backend;
    private final LockSubjectSource source;
    private final ContractTime time;
    private final SkippingClock clock;
    private final LockClientOptions options;
    private final List<LockSubject> waitingClients = new ArrayList<>();
    /** The holders for which the observer acquired the lock. */
    private final List<Holder> outsiders = new ArrayList<>();

    Scene(LockSubjectSource source) {
        this(source, (defaults, clock) -> defaults);
    }

    /** @param options changes the clients' options, and gets the clock that follows {@link #skip} */
    Scene(LockSubjectSource source, BiFunction<LockClientOptions, Scheduler, LockClientOptions> options) {
        this.source = source;
        time = source.time();
        Scheduler steady = time.options().scheduler().orElseGet(time::scheduler);
        clock = new SkippingClock(steady);
        backend = source.backend();
        LockBackend server = new OpenBackend(backend) {
            // Keeps skips from the backend, which may time the leases of others, as a server does.
            @Override
            public void start(Scheduler scheduler) {
                super.start(scheduler instanceof SkippingClock ? steady : scheduler);
            }
        };
        network = FaultyLockBackend.around(server, time.scheduler());
        this.options = options.apply(
                time.options()
                        .backOff(Duration.ofMillis(5), Duration.ofMillis(100))
                        .disposeTimeout(WAIT_TIME),
                clock);
        client = source.open(network, this.options);
        observer = source.backend();
    }

    /** Returns a scene whose clients follow {@link #skip}. */
    static Scene withSkippingClock(LockSubjectSource source) {
        return new Scene(source, LockClientOptions::scheduler);
    }

    /** Returns a request with a lease time and a wait time that outlast the test. */
    LockRequest request() {
        return LockRequest.of(name).leaseTime(LONG).waitTime(WAIT_TIME);
    }

    /** Returns a request with a lease that expires soon unless it is renewed. */
    LockRequest shortRequest() {
        return request().leaseTime(source.leaseTime());
    }

    /** Returns a request with frequent renewals and a lease long enough to survive a slow machine. */
    LockRequest renewingRequest() {
        // renewals that come faster than a delayed server answers would pile up on their connection
        return request().renewalInterval(source.leaseTime().dividedBy(Rounds.of(5, 1)));
    }

    /** Returns a request with frequent renewals, whose lease is valid until {@link #skipLeaseTime()}. */
    LockRequest expiringRequest() {
        return renewingRequest().driftMargin(LONG.minus(VALIDITY)).waitTime(LONG.multipliedBy(5));
    }

    /** Moves the clients' clock forward. */
    void skip(Duration skipped) {
        clock.skip(skipped);
    }

    /** Lets every lease and every attempt in flight expire for the clients. The server keeps the lock. */
    void skipLeaseTime() {
        skip(LONG);
    }

    /** Returns a fault whose reply reaches the client after the validity of {@link #expiringRequest()}. */
    LockFault lateReply() {
        return clock.isUsed() ? LockFault.onReply(this::skipLeaseTime) : LockFault.delayReply(VALIDITY);
    }

    /**
     * Acquires a lease that is not renewed, and soon expires on the server. A client refuses a grant that takes longer
     * than its lease time, so a slow server gets a longer lease.
     */
    Lease acquiredUntilExpiry() {
        for (Duration leaseTime = source.leaseTime(); ; leaseTime = leaseTime.multipliedBy(2)) {
            long start = time.nanos();
            try {
                return await(client.acquire(
                        request().withoutRenewal().leaseTime(leaseTime).waitTime(leaseTime)));
            } catch (LockException e) {
                if (time.nanos() - start < leaseTime.toNanos() || leaseTime.compareTo(VALIDITY) > 0) {
                    throw e;
                }
            }
        }
    }

    /** Returns the operation that this client sends for an acquire. */
    LockOperation acquireOperation() {
        return network.waitQueue().isPresent() ? LockOperation.ENQUEUE : LockOperation.TRY_ACQUIRE;
    }

    <T> T await(Mono<T> value) {
        return time.await(value);
    }

    void awaitEnd(Mono<?> value) {
        time.await(value.then(Mono.just(true)));
    }

    void awaitUntil(BooleanSupplier condition) {
        Replies.poll(time, Mono.fromSupplier(condition::getAsBoolean), met -> met);
    }

    Lease acquired() {
        return await(client.acquire(request()));
    }

    Duration elapsed(Runnable action) {
        long start = clock.now(TimeUnit.NANOSECONDS);
        action.run();
        return Duration.ofNanos(clock.now(TimeUnit.NANOSECONDS) - start);
    }

    /**
     * Opens another client, which really closes its backend. A backend that the test class shares between all clients
     * stays open until the end of the test.
     */
    LockSubject clientOfItsOwn() {
        LockBackend own = source.backend();
        return source.open(own == backend ? new OpenBackend(own) : own, options);
    }

    /** Starts an acquire in another client, and waits until its request has been sent. */
    Waiter waiter() {
        LockSubject other = source.open(network, options);
        waitingClients.add(other);
        long sent = network.calls(acquireOperation());
        Waiter waiter = new Waiter(other.acquire(request()));
        awaitEnd(network.whenCalled(acquireOperation(), sent + 1));
        return waiter;
    }

    /** Returns the token of the holder's grant, by repeating the holder's request on the server. */
    long tokenOf(Holder holder) {
        return token(await(observer.tryAcquire(new AcquireCommand(name, holder, LONG, 0, 1))));
    }

    boolean isFree() {
        Holder holder = LockBackendContract.newHolder();
        boolean free = await(observer.tryAcquire(new AcquireCommand(name, holder, LONG, 0, 1))) instanceof Granted;
        if (free) {
            assertThat(await(observer.release(name, holder))).isTrue();
        }
        return free;
    }

    /** Waits until the lock is free, and acquires it through the observer for the given lease time. */
    Holder takeWhenFree(Duration leaseTime) {
        Holder holder = LockBackendContract.newHolder();
        Mono<AttemptResult> attempt = ShortLeases.call(
                leaseTime, time, asked -> observer.tryAcquire(new AcquireCommand(name, holder, asked, 0, 1)));
        Replies.pollGrant(time, attempt);
        outsiders.add(holder);
        return holder;
    }

    /**
     * Waits until the lock is released. An expiry cannot free it, because the lease of {@link #request()} outlasts the
     * wait.
     */
    void awaitFree() {
        assertThat(await(observer.release(name, takeWhenFree(LONG)))).isTrue();
    }

    /** Heals the network, closes all clients, and checks that the lock is free (rules A1, A3, C7). */
    @Override
    public void close() {
        network.heal();
        awaitEnd(client.close());
        waitingClients.forEach(other -> awaitEnd(other.close()));
        outsiders.forEach(holder -> awaitEnd(observer.release(name, holder)));
        awaitFree();
        awaitEnd(observer.close());
        awaitEnd(backend.close());
    }

    /** An acquire in progress. */
    static final class Waiter {
        final Mono<Lease> lease;
        private final Disposable subscription;

        /** The validity of the lease at the moment of its arrival, before any renewal. */
        volatile Duration remainingAtStart = Duration.ZERO;

        Waiter(Mono<Lease> acquire) {
            // disposing this subscription does not release a lease that has already arrived
            Sinks.One<Lease> sink = Sinks.one();
            subscription = acquire.doOnNext(arrived -> remainingAtStart = arrived.remaining())
                    .subscribe(sink::tryEmitValue, sink::tryEmitError, sink::tryEmitEmpty);
            lease = sink.asMono();
        }

        void cancel() {
            subscription.dispose();
        }
    }
}
