package io.reactivelock.sql.internal;

import io.reactivelock.LockBackendException;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Renews the leases in one table, so that a row which another session has locked ends no other lease. Thread-safe. (B8)
 *
 * <p>A batch runs on the dedicated connection, and skips locked rows. The row of a contended lock may hardly ever be
 * free, so a skipped lease then waits for its row on a pooled connection. Only one lease waits at a time, because
 * locked rows must not use up the pool. The client repeats the other renewals.
 */
public abstract class RowRenewal {
    private final AtomicBoolean isWaiting = new AtomicBoolean();

    /** The state in which a batch has left the row of a lease. */
    public enum Outcome {
        RENEWED,
        LOST,
        SKIPPED
    }

    /** The outcome of one renewal in a batch. */
    public record Reply(Renewal due, Outcome outcome) {}

    /** Renews at least one lease on the dedicated connection, and waits for no row. Emits a reply for each. */
    protected abstract Flux<Reply> skippingLockedRows(List<Renewal> renewals);

    /** Renews one lease on the pool, and emits whether it was running. */
    protected abstract Mono<Boolean> waitingForItsRow(Renewal due);

    public final Flux<RenewalResult> renew(List<Renewal> renewals) {
        if (renewals.isEmpty()) {
            return Flux.empty();
        }
        return Flux.defer(() -> {
                    List<Renewal> skipped = new ArrayList<>();
                    return skippingLockedRows(renewals)
                            .<RenewalResult>handle((reply, results) -> {
                                if (reply.outcome() == Outcome.SKIPPED) {
                                    skipped.add(reply.due());
                                } else {
                                    results.next(result(reply.due(), reply.outcome() == Outcome.RENEWED));
                                }
                            })
                            .concatWith(Flux.defer(() -> skipped.isEmpty() ? Flux.empty() : oneByOne(skipped)));
                })
                .onErrorStop();
    }

    private Flux<RenewalResult> oneByOne(List<Renewal> skipped) {
        if (!isWaiting.compareAndSet(false, true)) {
            return Flux.error(new LockBackendException(
                    skipped.get(0).name(),
                    LockBackendException.Kind.TRANSIENT,
                    "another session has locked the row of a lease, so its renewal must be repeated"
                            + "; end the transactions that keep rows of the lock tables locked",
                    null));
        }
        return Flux.using(
                () -> skipped,
                all -> Flux.fromIterable(all)
                        .concatMap(due -> waitingForItsRow(due).map(wasRunning -> result(due, wasRunning))),
                all -> isWaiting.set(false));
    }

    private static RenewalResult result(Renewal due, boolean isRenewed) {
        return isRenewed
                ? new RenewalResult.Renewed(due.holder(), due.leaseTime())
                : new RenewalResult.Lost(due.holder());
    }
}
