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
 * Renews a batch of leases for the PostgreSQL and MySQL backends, so that one row which another session has locked
 * cannot make the other leases expire. Subclasses supply the SQL. Thread-safe. (B8)
 *
 * <p>The batch runs on the dedicated connection and skips locked rows. The row of a contended lock may hardly ever be
 * free, so each skipped lease then waits for its row on a pooled connection. Only one lease per instance waits at a
 * time, so that locked rows cannot exhaust the pool; locks and permits have separate instances. Meanwhile another batch
 * with skipped leases emits its other results and then fails with a transient error, and the lock client retries the
 * skipped ones.
 */
public abstract class RowRenewal {
    /** Whether a batch is currently renewing its skipped leases on the pool. */
    private final AtomicBoolean isWaiting = new AtomicBoolean();

    /** What a batch did with one lease. {@code SKIPPED} means that another session had locked its row. */
    public enum Outcome {
        RENEWED,
        LOST,
        SKIPPED
    }

    /** The outcome of one renewal in a batch. */
    public record Reply(Renewal due, Outcome outcome) {}

    /** Renews a non-empty batch on the dedicated connection without waiting for row locks. Emits a reply per lease. */
    protected abstract Flux<Reply> renewUnlockedRows(List<Renewal> renewals);

    /** Renews one lease on a pooled connection, waiting for its row lock. Emits false if the lease is lost. */
    protected abstract Mono<Boolean> renewLockedRow(Renewal due);

    /** Renews the leases, and emits the results of skipped ones last. An error leaves the rest without a result. */
    public final Flux<RenewalResult> renew(List<Renewal> renewals) {
        if (renewals.isEmpty()) {
            return Flux.empty();
        }
        return Flux.defer(() -> {
                    List<Renewal> skipped = new ArrayList<>();
                    return renewUnlockedRows(renewals)
                            .<RenewalResult>handle((reply, results) -> {
                                if (reply.outcome() == Outcome.SKIPPED) {
                                    skipped.add(reply.due());
                                } else {
                                    results.next(result(reply.due(), reply.outcome() == Outcome.RENEWED));
                                }
                            })
                            .concatWith(Flux.defer(() -> skipped.isEmpty() ? Flux.empty() : renewSkipped(skipped)));
                })
                .onErrorStop();
    }

    private Flux<RenewalResult> renewSkipped(List<Renewal> skipped) {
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
                        .concatMap(due -> renewLockedRow(due).map(isRenewed -> result(due, isRenewed))),
                all -> isWaiting.set(false));
    }

    private static RenewalResult result(Renewal due, boolean isRenewed) {
        return isRenewed
                ? new RenewalResult.Renewed(due.holder(), due.leaseTime())
                : new RenewalResult.Lost(due.holder());
    }
}
