package io.reactivelock.fencing.r2dbc.internal;

import io.r2dbc.spi.Result;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * One subscription to several bindings or texts that the bare driver would commit one by one. Each part is a request of
 * its own, with its own checked commit. Its result thus shows what is stored, and a cancel stops the parts after it.
 *
 * <pre>
 * driver            the next part starts                        other requests       after a failed part
 * ----------------  ------------------------------------------  -------------------  ---------------------------
 * r2dbc-postgresql  when the last result has been read          come between parts   ends
 * r2dbc-mariadb     when the last part has emitted its results  come between parts   goes on
 * r2dbc-mysql       the same                                    wait for all parts   ends
 * </pre>
 */
final class Series {
    private static final Object STOP = new Object();

    private final Driver driver;
    private final BiFunction<UserRequest, RequestQueue, Flux<Object>> send;
    private final RequestQueue ofConnection;

    /** The order of the parts that run in the turn of the series itself. */
    private final RequestQueue own = new RequestQueue();

    private final Runnable passTurn;
    private volatile @Nullable HeldResult latest;

    private Series(
            Driver driver,
            BiFunction<UserRequest, RequestQueue, Flux<Object>> send,
            RequestQueue ofConnection,
            Runnable passTurn) {
        this.driver = driver;
        this.send = send;
        this.ofConnection = ofConnection;
        this.passTurn = passTurn;
    }

    /**
     * Runs the parts of a request that has its turn. The buffer lets them go on without the subscriber's demand.
     *
     * @param send sends a request when it has its turn in a queue
     */
    static Flux<Object> run(
            List<Supplier<UserRequest>> parts,
            Driver driver,
            QueuedRequest turn,
            RequestQueue ofConnection,
            BiFunction<UserRequest, RequestQueue, Flux<Object>> send) {
        return Flux.defer(() -> new Series(driver, send, ofConnection, turn.keep()).all(parts))
                .onBackpressureBuffer()
                .doOnDiscard(Result.class, ReplayedResult::discard);
    }

    private Flux<Object> all(List<Supplier<UserRequest>> parts) {
        return Flux.range(0, parts.size())
                .concatMap(
                        index -> one(parts.get(index).get(), index == 0)
                                .concatWith(index < parts.size() - 1 ? Mono.defer(this::stopOrGoOn) : Mono.empty()),
                        0)
                .takeWhile(result -> !STOP.equals(result))
                .doFinally(end -> leaveTurn());
    }

    private Flux<Object> one(UserRequest part, boolean isFirst) {
        boolean keepsTurn = driver == Driver.MYSQL;
        latest = null;
        Flux<Object> results = send.apply(part, isFirst || keepsTurn ? own : ofConnection)
                .doOnNext(result -> latest = ReplayedResult.behind(result));
        return isFirst && !keepsTurn ? results.doOnComplete(this::leaveTurn) : results;
    }

    private Mono<Object> stopOrGoOn() {
        HeldResult last = latest;
        if (last == null || driver == Driver.MARIADB) {
            return Mono.empty();
        }
        if (last.failure() != null) {
            return Mono.just(STOP);
        }
        return driver == Driver.POSTGRESQL
                ? last.whenRead().filter(Boolean.FALSE::equals).map(hasFailed -> STOP)
                : Mono.empty();
    }

    /** Passes the turn on after the running part, which takes its last step even after a cancel. */
    private void leaveTurn() {
        own.take(pass -> {
            pass.run();
            passTurn.run();
        });
    }
}
