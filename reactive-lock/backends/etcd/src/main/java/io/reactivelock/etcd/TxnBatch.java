package io.reactivelock.etcd;

import io.etcd.jetcd.api.RequestOp;
import io.etcd.jetcd.api.TxnRequest;
import io.etcd.jetcd.api.TxnResponse;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.MonoSink;

/**
 * Transactions that are nested in one request. Each keeps its own conditions and its own reply.
 *
 * <p>A batch has at most one transaction per lock. etcd checks all conditions before the first write, and gives all
 * writes one revision, so two attempts would both find a lock free and get the same token. (D1)
 */
final class TxnBatch {
    /** By default, etcd allows 128 operations for the batch and its longest part together. */
    static final int MAX_SIZE = 64;

    /** Changes only until the batch is sealed. */
    private final List<Part> parts = new ArrayList<>();

    private final Disposable.Swap call = Disposables.swap();

    TxnBatch(Part first) {
        parts.add(first);
    }

    boolean tryAdd(Part part) {
        if (parts.size() == MAX_SIZE) {
            return false;
        }
        for (Part other : parts) {
            if (other.name.equals(part.name)) {
                return false;
            }
        }
        return parts.add(part);
    }

    /** Drops the cancelled parts. Returns the request for the others, or null if none is left. */
    @Nullable
    TxnRequest seal() {
        parts.removeIf(part -> part.cancelled);
        if (parts.isEmpty()) {
            return null;
        }
        return isCombined() ? combined() : parts.get(0).request;
    }

    private TxnRequest combined() {
        TxnRequest.Builder all = TxnRequest.newBuilder();
        for (Part part : parts) {
            all.addSuccess(RequestOp.newBuilder().setRequestTxn(part.request));
        }
        // etcd ignores nested writes when it checks its quota, and older versions also when they check permissions.
        // Both checks see this branch, which never runs, because the batch has no condition. (A7)
        return all.addAllFailure(parts.get(0).request.getSuccessList()).build();
    }

    boolean isCombined() {
        return parts.size() > 1;
    }

    /** Receives the running call, and cancels it once all parts are cancelled. */
    void sent(Disposable running) {
        call.update(running);
        for (Part part : parts) {
            part.sentIn = this;
        }
        cancelIfAbandoned();
    }

    private void cancelIfAbandoned() {
        for (Part part : parts) {
            if (!part.cancelled) {
                return;
            }
        }
        call.dispose();
    }

    void complete(TxnResponse reply) {
        for (int i = 0; i < parts.size(); i++) {
            parts.get(i).sink.success(isCombined() ? nested(reply, i) : reply);
        }
    }

    /** Only the outer reply has the revision. */
    private static TxnResponse nested(TxnResponse reply, int index) {
        return reply.getResponses(index).getResponseTxn().toBuilder()
                .setHeader(reply.getHeader())
                .build();
    }

    void fail(Throwable error) {
        for (Part part : parts) {
            if (!part.cancelled) {
                part.sink.error(EtcdErrors.of(part.name, error));
            }
        }
    }

    /** Returns one batch for each part. */
    List<TxnBatch> split() {
        return parts.stream().map(TxnBatch::new).toList();
    }

    /** The transaction of one subscriber. */
    static final class Part {
        private final String name;
        private final TxnRequest request;
        private final MonoSink<TxnResponse> sink;
        private volatile boolean cancelled;
        private volatile @Nullable TxnBatch sentIn;

        private Part(String name, TxnRequest request, MonoSink<TxnResponse> sink) {
            this.name = name;
            this.request = request;
            this.sink = sink;
        }

        static Part of(String name, TxnRequest request, MonoSink<TxnResponse> sink) {
            Part part = new Part(name, request, sink);
            sink.onCancel(part::cancel);
            return part;
        }

        private void cancel() {
            cancelled = true;
            TxnBatch batch = sentIn;
            if (batch != null) {
                batch.cancelIfAbandoned();
            }
        }
    }
}
