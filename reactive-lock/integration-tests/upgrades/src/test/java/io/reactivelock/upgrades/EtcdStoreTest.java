package io.reactivelock.upgrades;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.api.DeleteRangeRequest;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.LeaseGrantRequest;
import io.etcd.jetcd.api.LeaseGrpc;
import io.etcd.jetcd.api.PutRequest;
import io.etcd.jetcd.api.RangeRequest;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.reactivelock.releases.Release;
import io.reactivelock.testservers.EtcdExtension;
import io.reactivelock.testservers.EtcdServer;
import io.reactivelock.upgrades.application.EtcdApplication;
import io.reactivelock.upgrades.application.Scenario;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A row is a key, its value, and whether it has a lease. */
@DisplayName("etcd across releases")
@Tag("nightly")
class EtcdStoreTest extends StoreContract<EtcdApplication> {
    @RegisterExtension
    static final EtcdExtension ETCD = EtcdExtension.ofOnesOwn();

    /** As both ends of a range, this key selects all keys. */
    private static final ByteString ALL = ByteString.copyFromUtf8("\0");

    private EtcdServer server;
    private ManagedChannel channel;

    EtcdStoreTest() {
        super("etcd", EtcdApplication.class, "reactive-lock-etcd");
    }

    @BeforeAll
    void start() {
        server = EtcdServer.start();
        channel = ManagedChannelBuilder.forAddress(server.host(), server.port())
                .usePlaintext()
                .build();
    }

    @AfterAll
    void stop() {
        channel.shutdownNow();
        server.close();
    }

    @Override
    boolean confirmsRepeatedRelease(Release release) {
        return false;
    }

    @Override
    List<String> emptyStore() {
        KVGrpc.newBlockingStub(channel)
                .deleteRange(DeleteRangeRequest.newBuilder()
                        .setKey(ALL)
                        .setRangeEnd(ALL)
                        .build());
        return List.of(server.uri());
    }

    @Override
    List<List<String>> rows() {
        RangeRequest all =
                RangeRequest.newBuilder().setKey(ALL).setRangeEnd(ALL).build();
        return KVGrpc.newBlockingStub(channel).range(all).getKvsList().stream()
                .map(entry -> List.of(
                        entry.getKey().toString(ISO_8859_1),
                        entry.getValue().toString(ISO_8859_1),
                        entry.getLease() == 0 ? "permanent" : "leased"))
                .toList();
    }

    @Override
    void insert(List<String> row) {
        PutRequest.Builder put = PutRequest.newBuilder()
                .setKey(ByteString.copyFrom(row.get(0), ISO_8859_1))
                .setValue(ByteString.copyFrom(row.get(1), ISO_8859_1));
        if (row.get(2).equals("leased")) {
            LeaseGrantRequest lease = LeaseGrantRequest.newBuilder()
                    .setTTL(Scenario.DAY.toSeconds())
                    .build();
            put.setLease(LeaseGrpc.newBlockingStub(channel).leaseGrant(lease).getID());
        }
        KVGrpc.newBlockingStub(channel).put(put.build());
    }
}
