package io.reactivelock.speed.sale;

import io.reactivelock.testservers.TcpProxy;
import java.net.URI;
import java.time.Duration;

/**
 * A proxy in front of each server.
 *
 * @param postgres the proxy for PostgreSQL
 * @param redis the proxy for Redis
 * @param servers the addresses that lead through the proxies
 */
record Network(TcpProxy postgres, TcpProxy redis, Servers servers) implements AutoCloseable {
    /** Starts proxies that delay each reply. */
    static Network to(Servers direct, Duration delay) {
        TcpProxy postgres = proxy(direct.postgresUri(), delay);
        TcpProxy redis = proxy(URI.create(direct.redis()), delay);
        return new Network(postgres, redis, direct.through(postgres, redis));
    }

    private static TcpProxy proxy(URI server, Duration delay) {
        TcpProxy proxy = TcpProxy.to(server.getHost(), server.getPort());
        proxy.delayReplies(delay);
        return proxy;
    }

    @Override
    public void close() {
        postgres.close();
        redis.close();
    }
}
