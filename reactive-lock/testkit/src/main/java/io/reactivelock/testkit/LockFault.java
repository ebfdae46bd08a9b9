package io.reactivelock.testkit;

import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import java.time.Duration;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/** A fault that affects the request or the reply of one backend call. Immutable; see {@link FaultyLockBackend}. */
public final class LockFault {
    private final Wire wire;

    private LockFault(Wire wire) {
        this.wire = wire;
    }

    /** Maps the server's reply to the reply that the client sees. Each subscription to the request sends it again. */
    @FunctionalInterface
    private interface Wire {
        Flux<Object> send(Flux<Object> request, String lockName, Scheduler network);
    }

    Flux<Object> apply(Flux<Object> request, String lockName, Scheduler network) {
        return wire.send(request, lockName, network);
    }

    /** Returns a fault that executes the call and never delivers the reply. */
    public static LockFault loseReply() {
        return new LockFault((request, name, network) -> effectOf(request).thenMany(Flux.never()));
    }

    /** Returns a fault that executes the call and then breaks the connection, with an error of {@link Kind#UNKNOWN}. */
    public static LockFault breakOff() {
        return new LockFault((request, name, network) ->
                effectOf(request).thenMany(error(name, Kind.UNKNOWN, "the connection broke before the reply")));
    }

    /**
     * Returns a fault in which the server rejects the call. The call has no effect.
     *
     * @param kind the kind of the error
     */
    public static LockFault refuse(Kind kind) {
        return new LockFault((request, name, network) -> error(name, kind, "the server refused the request"));
    }

    /**
     * Returns a fault in which the driver throws an {@link Error}, as it does when its classes cannot be loaded. The
     * call has no effect. Do not combine it with a delay, or the error is thrown on the network's scheduler.
     */
    public static LockFault throwError() {
        return new LockFault((request, name, network) -> Flux.defer(() -> {
            throw new NoClassDefFoundError("simulated missing driver class");
        }));
    }

    /**
     * Returns a fault that delays the request.
     *
     * @param delay the time that the request takes to reach the server
     */
    public static LockFault delayRequest(Duration delay) {
        return new LockFault((request, name, network) -> request.delaySubscription(delay, network));
    }

    /**
     * Returns a fault that delays the reply or the error.
     *
     * @param delay the time that the reply takes to reach the client
     */
    public static LockFault delayReply(Duration delay) {
        return new LockFault((request, name, network) -> request.materialize()
                .collectList()
                .delayElement(delay, network)
                .flatMapIterable(signals -> signals)
                .dematerialize());
    }

    /**
     * Returns a fault that sends the request twice and delivers the second reply, like a driver that resends after a
     * reconnect.
     */
    public static LockFault duplicate() {
        return new LockFault((request, name, network) -> effectOf(request).thenMany(request));
    }

    /**
     * Returns a fault that delivers the reply and later sends a copy of the request. The reply to the copy is dropped.
     *
     * @param delay the time between the reply and the copy
     */
    public static LockFault repeatLater(Duration delay) {
        return new LockFault((request, name, network) -> request.doOnTerminate(
                () -> effectOf(request.delaySubscription(delay, network)).subscribe()));
    }

    /** Returns a fault that runs the action when the server has replied, and before the reply travels on. */
    static LockFault onReply(Runnable action) {
        return new LockFault((request, name, network) -> request.doOnNext(reply -> action.run()));
    }

    /** Returns a fault that holds the reply or the error back until the signal completes. */
    static LockFault holdReplyUntil(Mono<Void> signal) {
        return new LockFault((request, name, network) -> request.materialize()
                .collectList()
                .delayUntil(signals -> signal)
                .flatMapIterable(signals -> signals)
                .dematerialize());
    }

    private static Flux<Object> effectOf(Flux<Object> request) {
        return request.ignoreElements().onErrorComplete().flux();
    }

    private static Flux<Object> error(String lockName, Kind kind, String message) {
        return Flux.error(() -> new LockBackendException(lockName, kind, message, null));
    }
}
