package io.reactivelock.etcd;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.api.CompactionRequest;
import io.etcd.jetcd.api.DeleteRangeRequest;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.KeyValue;
import io.etcd.jetcd.api.LeaseGrpc;
import io.etcd.jetcd.api.LeaseRevokeRequest;
import io.etcd.jetcd.api.LeaseTimeToLiveRequest;
import io.etcd.jetcd.api.PutRequest;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.reactivelock.Holder;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.Renewal;
import io.reactivelock.testservers.EtcdServer;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** A backend, and a connection to inspect the stored keys. */
final class EtcdFixture implements AutoCloseable {
    /** A waiter loses its place after a few such intervals, and most tests never repeat its attempt. */
    static final Duration CHECK = Duration.ofMinutes(1);

    static final Duration LEASE = Duration.ofSeconds(30);

    final EtcdServer server;
    final EtcdLockBackend backend;
    private final List<ManagedChannel> channels = new ArrayList<>();
    private final Channel admin;

    EtcdFixture(EtcdServer server) {
        this.server = server;
        admin = newChannel();
        backend = otherBackend();
    }

    /** Opens a connection to the server, which closes with the fixture. */
    Channel newChannel() {
        return newChannel(server.host(), server.port());
    }

    /** Opens a connection to an address, such as that of a proxy, which closes with the fixture. */
    ManagedChannel newChannel(String host, int port) {
        ManagedChannel channel =
                ManagedChannelBuilder.forAddress(host, port).usePlaintext().build();
        channels.add(channel);
        return channel;
    }

    /** Returns another client's backend on the same locks, with a reply timeout that suits a busy machine. */
    EtcdLockBackend otherBackend() {
        return EtcdLockBackend.create(server.uri()).replyTimeout(PATIENCE);
    }

    /** A lock name that no other test uses. */
    static String name() {
        return "test:" + holder();
    }

    static AcquireCommand command(String name, Holder holder) {
        return new AcquireCommand(name, holder, LEASE, 0, 1);
    }

    static Renewal renewal(String name, Holder holder) {
        return new Renewal(name, holder, LEASE);
    }

    /** Returns the stored keys of a lock. */
    List<KeyValue> stored(String name) {
        ByteString prefix = ByteString.copyFromUtf8("lock/" + name);
        return KVGrpc.newBlockingStub(admin)
                .range(TxnParts.range(prefix, prefix.concat(ByteString.copyFromUtf8("\u0002"))))
                .getKvsList();
    }

    void put(String key, String value, long lease) {
        KVGrpc.newBlockingStub(admin)
                .put(PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(key))
                        .setValue(ByteString.copyFromUtf8(value))
                        .setLease(lease)
                        .build());
    }

    void delete(String key) {
        KVGrpc.newBlockingStub(admin)
                .deleteRange(DeleteRangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(key))
                        .build());
    }

    /** Compacts the server's history up to the current revision. */
    void compact() {
        KVGrpc.KVBlockingStub keys = KVGrpc.newBlockingStub(admin);
        long now = keys.range(TxnParts.range(ByteString.copyFromUtf8("a"), ByteString.EMPTY))
                .getHeader()
                .getRevision();
        keys.compact(CompactionRequest.newBuilder().setRevision(now).build());
    }

    /** Returns the whole TTL of the lease that keeps the oldest entry of a lock. */
    long leaseSeconds(String name) {
        long lease = stored(name).get(0).getLease();
        return LeaseGrpc.newBlockingStub(admin)
                .leaseTimeToLive(
                        LeaseTimeToLiveRequest.newBuilder().setID(lease).build())
                .getGrantedTTL();
    }

    /** Ends the lease that keeps the oldest entry of a lock. */
    void endLease(String name) {
        long lease = stored(name).get(0).getLease();
        LeaseGrpc.newBlockingStub(admin)
                .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
    }

    /** Returns the value of one of the server's metrics. */
    long metric(String name) {
        try (InputStream metrics = URI.create(server.uri() + "/metrics").toURL().openStream()) {
            return new String(metrics.readAllBytes(), UTF_8)
                    .lines()
                    .filter(line -> line.startsWith(name + " "))
                    .mapToLong(line -> (long) Double.parseDouble(line.substring(name.length() + 1)))
                    .sum();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        backend.close().block(PATIENCE);
        channels.forEach(ManagedChannel::shutdownNow);
    }
}
