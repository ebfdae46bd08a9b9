package io.reactivelock.etcd;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.MethodDescriptor;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;

/** Counts the keep-alives on a channel, and holds back the replies to some transactions. */
final class HeldReplies implements ClientInterceptor {
    final AtomicInteger keepAlives = new AtomicInteger();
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
        if ("LeaseKeepAlive".equals(method.getBareMethodName())) {
            keepAlives.incrementAndGet();
        }
        boolean isTransaction = "Txn".equals(method.getBareMethodName());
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
        };
    }
}
