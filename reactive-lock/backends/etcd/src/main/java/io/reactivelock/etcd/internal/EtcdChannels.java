package io.reactivelock.etcd.internal;

import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import java.util.concurrent.TimeUnit;

/** Opens the channel to a member of etcd. Its pings detect a silent connection. */
public final class EtcdChannels {
    /** Well above the shortest ping interval that etcd accepts, which is 5 s by default. */
    private static final int PING_SECONDS = 10;

    private EtcdChannels() {}

    public static ManagedChannel open(String host, int port, ChannelCredentials credentials) {
        return Grpc.newChannelBuilderForAddress(host, port, credentials)
                .maxInboundMessageSize(Integer.MAX_VALUE) // as in etcd's own client: a queue can be long
                .keepAliveTime(PING_SECONDS, TimeUnit.SECONDS)
                .keepAliveTimeout(PING_SECONDS, TimeUnit.SECONDS)
                .build();
    }
}
