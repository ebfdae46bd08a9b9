package io.reactivelock.spring.internal.redis;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.autoconfigure.service.connection.ConnectionDetails;
import org.springframework.boot.ssl.SslBundle;

/** A service connection to Redis. Boot 4 has its own only in the module that depends on Spring Data Redis. */
interface RedisService extends ConnectionDetails {
    /** The images that Boot recognises. */
    static String[] images() {
        return new String[] {"redis", "redis/redis-stack", "redis/redis-stack-server"};
    }

    static RedisAddress standalone(String host, int port) {
        return new RedisAddress(null, host, port, 0, null, null, null, null, null);
    }

    RedisAddress address();

    @Nullable
    SslBundle sslBundle();
}
