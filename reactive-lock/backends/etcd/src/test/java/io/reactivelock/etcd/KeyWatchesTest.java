package io.reactivelock.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class KeyWatchesTest {
    /** Refuses each call, as etcd does if the user may not log in. */
    private static final class Refusing extends Channel {
        final CountDownLatch calls;

        Refusing(int calls) {
            this.calls = new CountDownLatch(calls);
        }

        @Override
        public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
            return new ClientCall<>() {
                @Override
                public void start(Listener<R> listener, Metadata headers) {
                    calls.countDown();
                    listener.onClose(Status.UNAUTHENTICATED, new Metadata());
                }

                @Override
                public void request(int messages) {}

                @Override
                public void cancel(@Nullable String message, @Nullable Throwable cause) {}

                @Override
                public void halfClose() {}

                @Override
                public void sendMessage(Q message) {}
            };
        }

        @Override
        public String authority() {
            return "refusing";
        }
    }

    @Test
    @DisplayName("G9: a refused watch is requested again with growing delays")
    void retriesARefusedWatchWithBackOff() throws InterruptedException {
        Refusing etcd = new Refusing(6);
        KeyWatches watches = new KeyWatches(new EtcdMembers(List.of(etcd), Duration.ofSeconds(1), null));
        long start = System.nanoTime();
        watches.watch(ByteString.copyFromUtf8("a"), ByteString.EMPTY, 0, deleted -> {});
        assertThat(etcd.calls.await(2, TimeUnit.MINUTES)).isTrue();
        watches.close();
        // 0.1 + 0.2 + 0.4 + 0.8 + 1.6 s
        assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThan(Duration.ofSeconds(3));
    }
}
