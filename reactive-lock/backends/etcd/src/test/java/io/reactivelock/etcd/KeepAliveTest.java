package io.reactivelock.etcd;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.LeaseGrpc;
import io.etcd.jetcd.api.LeaseKeepAliveRequest;
import io.etcd.jetcd.api.LeaseKeepAliveResponse;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RangeResponse;
import io.etcd.jetcd.api.ResponseHeader;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import io.reactivelock.LockBackendException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.test.StepVerifier;

/** Fakes the replies of a leader that was paused and replaced. A real etcd gives such replies only for a moment. */
class KeepAliveTest {
    private static final String NAME = "deposed";

    @Test
    @DisplayName("B1: a renewal by a deposed leader has an unknown outcome")
    void distrustsARenewalByADeposedLeader() throws IOException {
        assertRenewed(7, 7).expectNext(Set.of(1L)).expectComplete().verify(PATIENCE);
        assertRenewed(7, 8)
                .expectErrorSatisfies(e -> assertThat(((LockBackendException) e).isOutcomeUnknown())
                        .isTrue())
                .verify(PATIENCE);
    }

    private static StepVerifier.Step<Set<Long>> assertRenewed(long renewedIn, long confirmedIn) throws IOException {
        Server server = InProcessServerBuilder.forName(NAME)
                .directExecutor()
                .addService(new LeasePool(renewedIn))
                .addService(new Reads(confirmedIn))
                .build()
                .start();
        ManagedChannel channel =
                InProcessChannelBuilder.forName(NAME).directExecutor().build();
        EtcdMembers members = new EtcdMembers(List.of(channel), Duration.ofSeconds(20), null);
        return StepVerifier.create(new KeepAlive(members, new EtcdKeys("lock/", "me"))
                .renew("a", Set.of(1L))
                .doFinally(end -> {
                    channel.shutdownNow();
                    server.shutdownNow();
                }));
    }

    private static ResponseHeader header(long term) {
        return ResponseHeader.newBuilder().setRaftTerm(term).build();
    }

    private static final class LeasePool extends LeaseGrpc.LeaseImplBase {
        private final long term;

        LeasePool(long term) {
            this.term = term;
        }

        @Override
        public StreamObserver<LeaseKeepAliveRequest> leaseKeepAlive(StreamObserver<LeaseKeepAliveResponse> answers) {
            return new StreamObserver<>() {
                @Override
                public void onNext(LeaseKeepAliveRequest request) {
                    answers.onNext(LeaseKeepAliveResponse.newBuilder()
                            .setHeader(header(term))
                            .setID(request.getID())
                            .setTTL(30)
                            .build());
                }

                @Override
                public void onError(Throwable e) {}

                @Override
                public void onCompleted() {
                    answers.onCompleted();
                }
            };
        }
    }

    private static final class Reads extends KVGrpc.KVImplBase {
        private final long term;

        Reads(long term) {
            this.term = term;
        }

        @Override
        public void range(RangeRequest request, StreamObserver<RangeResponse> answer) {
            answer.onNext(RangeResponse.newBuilder().setHeader(header(term)).build());
            answer.onCompleted();
        }
    }
}
