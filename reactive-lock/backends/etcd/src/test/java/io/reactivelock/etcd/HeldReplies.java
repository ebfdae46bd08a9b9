package io.reactivelock.etcd;

import io.etcd.jetcd.api.TxnRequest;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

/** Records the transactions on a channel, and holds back the replies to some of them. */
final class HeldReplies implements ClientInterceptor {
    final List<TxnRequest> sent = new CopyOnWriteArrayList<>();
    final AtomicInteger cancelled = new AtomicInteger();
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

    void loseReplies() {
        for (ClientCall<?, ?> call = held.poll(); call != null; call = held.poll()) {
            call.cancel("the reply is lost", null);
        }
    }

    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
        boolean holds = "Txn".equals(method.getBareMethodName()) && toHold.getAndDecrement() > 0;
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
