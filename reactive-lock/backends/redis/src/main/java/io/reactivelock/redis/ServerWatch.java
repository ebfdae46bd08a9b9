package io.reactivelock.redis;

import io.lettuce.core.RedisChannelHandler;
import io.lettuce.core.RedisConnectionStateListener;
import io.lettuce.core.api.StatefulConnection;
import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/** Asks the server of a connection about itself, and again after each reconnect, which can reach another server. */
abstract class ServerWatch implements RedisConnectionStateListener {
    volatile @Nullable StatefulConnection<String, String> watched;

    abstract void ask(StatefulConnection<String, String> connection);

    /** Starts to watch a connection in place of the previous one. Call it before the first command is sent. */
    void watch(StatefulConnection<String, String> connection) {
        stop();
        watched = connection;
        connection.addListener(this);
        ask(connection);
    }

    final void stop() {
        StatefulConnection<String, String> connection = watched;
        if (connection != null) {
            connection.removeListener(this);
        }
    }

    @Override
    public final void onRedisConnected(RedisChannelHandler<?, ?> connected, SocketAddress address) {
        StatefulConnection<String, String> connection = watched;
        if (connection != null) {
            ask(connection);
        }
    }
}
