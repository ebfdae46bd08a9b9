package io.reactivelock.demo;

import io.r2dbc.spi.R2dbcDataIntegrityViolationException;
import io.reactivelock.LeaseLostException;
import io.reactivelock.fencing.StaleTokenException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.util.retry.Retry;

/** The sale of one unit to one buyer: read the stock, check that the lease is valid, write the stock minus one. */
final class Checkout {
    private static final Retry AGAIN = Retry.backoff(30, Duration.ofMillis(5))
            .maxBackoff(Duration.ofMillis(500))
            .filter(DemoFailures::mayRetry)
            .onRetryExhaustedThrow((spec, signal) -> signal.failure());

    private final Exclusion exclusion;
    private final StockTable stock;
    private final Counters counters;
    private final Scheduler tills;

    Checkout(Exclusion exclusion, StockTable stock, Counters counters, Scheduler tills) {
        this.exclusion = exclusion;
        this.stock = stock;
        this.counters = counters;
        this.tills = tills;
    }

    /**
     * Sells one unit, and retries transient failures. The sales log has one row per buyer, so a retry after a lost
     * reply does not sell twice.
     *
     * @param lastInstant is applied to each write after the last validity check
     * @return true if a unit was sold, false if the item is sold out
     */
    Mono<Boolean> buy(int item, int buyer, UnaryOperator<Mono<Boolean>> lastInstant) {
        return Mono.defer(() -> attempt(item, buyer, lastInstant))
                .onErrorResume(R2dbcDataIntegrityViolationException.class, soldBefore -> Mono.just(true))
                .retryWhen(AGAIN);
    }

    private Mono<Boolean> attempt(int item, int buyer, UnaryOperator<Mono<Boolean>> lastInstant) {
        AtomicReference<@Nullable Mono<Boolean>> write = new AtomicReference<>();
        return exclusion
                .<Boolean>hold(
                        item,
                        turn -> enter(turn, item).then(stock.read(item)).flatMap(read -> {
                            if (read.units() <= 0) {
                                return Mono.just(false);
                            }
                            Mono<Boolean> written = write(turn, item, buyer, read, lastInstant);
                            write.set(written);
                            return written;
                        }))
                .onErrorResume(LeaseLostException.class, lost -> {
                    // The lease was lost while the write was in flight, so the result of the write decides.
                    Mono<Boolean> written = write.get();
                    return written != null ? written : Mono.error(lost);
                });
    }

    private Mono<Void> enter(Exclusion.ExclusiveSale turn, int item) {
        return turn.token() > 0 ? stock.enter(item, turn.token()) : Mono.empty();
    }

    /**
     * Checks the lease and writes on a separate thread, as blocking code would. A cancellation can neither come between
     * the two steps nor abort the write.
     */
    private Mono<Boolean> write(
            Exclusion.ExclusiveSale turn,
            int item,
            int buyer,
            StockTable.Stock read,
            UnaryOperator<Mono<Boolean>> lastInstant) {
        Mono<Boolean> write = Mono.defer(() -> {
                    if (!turn.isValid()) {
                        return Mono.error(new DemoFailures.LeaseEnded());
                    }
                    return lastInstant.apply(Mono.defer(
                            () -> turn.write(connection -> stock.sell(connection, item, buyer, read, turn.token()))));
                })
                .doOnError(StaleTokenException.class, stale -> counters.staleWriteRejected())
                .subscribeOn(tills);
        return Mono.fromFuture(write.toFuture(), true);
    }
}
