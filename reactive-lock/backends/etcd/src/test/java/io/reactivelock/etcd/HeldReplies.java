package io.reactivelock.etcd;

import io.etcd.jetcd.api.TxnRequest;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;

/** Records the transactions and keep-alives on a channel, and holds back the replies to some transactions. */
final class HeldReplies implements ClientInterceptor {
    final List<TxnRequest> sent = new CopyOnWriteArrayList<>();
    final AtomicInteger keepAlives = new AtomicInteger();
    final AtomicInteger cancelled = new AtomicInteger();
    private final AtomicReference<CompletableFuture<Void>> rejection = new AtomicReference<>();
    private final AtomicInteger toHold = new AtomicInteger();
    private final Queue<ClientCall<?, ?>> held = new ConcurrentLinkedQueue<>();

    void holdNext(int calls) {
        toHold.set(calls);
    }

    void deliver() {
        for (ClientCall<?, ?> call = held.poll(); call != null; call = held.poll()) {
            call.request(2);
        }
    }

    /** Keeps the next transaction from the server. The returned future then fails it, as a member without a leader. */
    CompletableFuture<Void> rejectNext() {
        CompletableFuture<Void> now = new CompletableFuture<>();
        rejection.set(now);
        return now;
    }

    void loseReplies() {
        for (ClientCall<?, ?> call = held.poll(); call != null; call = held.poll()) {
            call.cancel("the reply is lost", null);
        }
    }

    private static <Q, R> ClientCall<Q, R> rejectedCall(CompletableFuture<Void> rejected) {
        Status noLeader = Status.UNAVAILABLE.withDescription("etcdserver: no leader");
        return new ClientCall<>() {
            @Override
            @SuppressWarnings("FutureReturnValueIgnored") // the listener reports to the test
            public void start(Listener<R> listener, Metadata headers) {
                rejected.thenRun(() -> listener.onClose(noLeader, new Metadata()));
            }

            @Override
            public void request(int messages) {}

            @Override
            public void cancel(String message, Throwable cause) {}

            @Override
            public void halfClose() {}

            @Override
            public void sendMessage(Q message) {}
        };
    }

    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
        if ("LeaseKeepAlive".equals(method.getBareMethodName())) {
            keepAlives.incrementAndGet();
        }
        boolean isTransaction = "Txn".equals(method.getBareMethodName());
        CompletableFuture<Void> rejected = isTransaction ? rejection.getAndSet(null) : null;
        if (rejected != null) {
            return rejectedCall(rejected);
        }
        boolean holds = isTransaction && toHold.getAndDecrement() > 0;
        return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
            @Override
            public void request(int messages) {
                if (holds) {
                    held.add(delegate());
                } else {
                    super.request(messages);
                }
            }

            @Override
            public void sendMessage(Q message) {
                if (message instanceof TxnRequest transaction) {
                    sent.add(transaction);
                }
                super.sendMessage(message);
            }

            @Override
            public void cancel(String message, Throwable cause) {
                cancelled.incrementAndGet();
                super.cancel(message, cause);
            }
        };
    }
}
