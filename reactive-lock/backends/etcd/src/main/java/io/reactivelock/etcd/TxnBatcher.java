package io.reactivelock.etcd;

import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.TxnRequest;
import io.etcd.jetcd.api.TxnResponse;
import io.grpc.Context;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * Combines the transactions of concurrent callers, because etcd's cost is mostly per request. While few batches are in
 * flight, a transaction is sent at once. Otherwise it joins the open batch, which leaves after a reply, after a short
 * delay, or when it cannot take the next transaction. Like separate gRPC calls, the transactions have no order.
 */
final class TxnBatcher {
    static final int MAX_IN_FLIGHT = 2;

    /** Bounds the wait behind calls that get no reply, such as writes that a failed leader has dropped. */
    static final long MAX_DELAY_MILLIS = 10;

    private final EtcdMembers members;
    private final ClientClock clock;

    /** Guarded by this. */
    private final Set<TxnBatch> inFlight = new HashSet<>();

    /** The batch that collects transactions. Guarded by this. */
    private @Nullable TxnBatch open;

    TxnBatcher(EtcdMembers members, ClientClock clock) {
        this.members = members;
        this.clock = clock;
    }

    /** Sends a transaction that concerns one lock, and emits its reply. */
    Mono<TxnResponse> send(String name, TxnRequest request) {
        return Mono.create(sink -> submit(TxnBatch.Part.of(name, request, sink)));
    }

    private void submit(TxnBatch.Part part) {
        TxnBatch closed;
        TxnBatch opened;
        synchronized (this) {
            closed = open;
            if (closed != null && closed.tryAdd(part)) {
                return;
            }
            opened = new TxnBatch(part);
            open = opened;
        }
        if (closed != null) {
            start(closed);
        }
        if (!startOpenUnlessBusy()) {
            startLater(opened);
        }
    }

    private boolean startOpenUnlessBusy() {
        TxnBatch due;
        synchronized (this) {
            due = open;
            if (due == null || inFlight.size() >= MAX_IN_FLIGHT) {
                return false;
            }
            open = null;
        }
        start(due);
        return true;
    }

    private void startLater(TxnBatch batch) {
        try {
            clock.scheduler().schedule(() -> startIfOpen(batch), MAX_DELAY_MILLIS, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException clientClosed) {
            startIfOpen(batch);
        }
    }

    private void startIfOpen(TxnBatch batch) {
        synchronized (this) {
            if (open != batch) {
                return;
            }
            open = null;
        }
        start(batch);
    }

    private void start(TxnBatch batch) {
        TxnRequest request = batch.seal();
        if (request == null) {
            return;
        }
        synchronized (this) {
            inFlight.add(batch);
        }
        // A retry of the whole request would repeat the parts that were cancelled meanwhile. (A3)
        Mono<TxnResponse> call = batch.isCombined()
                ? members.sendOnce(KVGrpc.getTxnMethod(), request)
                : members.send(KVGrpc.getTxnMethod(), request);
        // The gRPC context of this thread belongs to one caller. Its deadline must not cancel the others.
        Context.ROOT.run(() -> batch.sent(call.doOnCancel(() -> ended(batch))
                .subscribe(reply -> replied(batch, reply), error -> failed(batch, error))));
    }

    private void replied(TxnBatch batch, TxnResponse reply) {
        ended(batch);
        batch.complete(reply);
    }

    private void failed(TxnBatch batch, Throwable error) {
        ended(batch);
        if (batch.isCombined() && hadNoEffect(error)) {
            batch.split().forEach(this::start);
        } else {
            batch.fail(error);
        }
    }

    private static boolean hadNoEffect(Throwable error) {
        return EtcdErrors.wasRejectedWhole(error) || EtcdErrors.wasNotSent(error) || EtcdErrors.isOldToken(error);
    }

    /** Runs before the delivery, so that a slow subscriber does not delay the open batch. Idempotent. */
    private void ended(TxnBatch batch) {
        synchronized (this) {
            inFlight.remove(batch);
        }
        startOpenUnlessBusy();
    }
}
