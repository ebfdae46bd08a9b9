package io.reactivelock.command;

import io.reactivelock.testservers.Ports;
import io.reactivelock.testservers.RedisServer;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("TLS to Redis")
class RedisTlsTest extends TlsContract {
    private final int port = Ports.free();

    @Override
    AutoCloseable start() {
        Assumptions.assumeTrue(
                System.getenv(RedisServer.EXECUTABLE_VARIABLE) != null,
                "the embedded Redis has no TLS; set " + RedisServer.EXECUTABLE_VARIABLE);
        return RedisServer.start(
                "tls-port " + port,
                "tls-cert-file " + files.file("server.crt"),
                "tls-key-file " + files.file("server.key"),
                "tls-ca-cert-file " + files.file("ca.crt"),
                "user shop on >Zx+9^{kQ= ~* &* +@all");
    }

    @Override
    String url(String host) {
        return "valkey://shop:Zx+9^{kQ=@" + host + ":" + port + "/1/?";
    }

    @Test
    @DisplayName("rediss:// verifies the host, for the store and the guard")
    void secureScheme() {
        runsFenced(url(RIGHT_HOST).replace("valkey:", "REDISS:") + trusting("ca") + client());
        refuses(url(WRONG_HOST).replace("valkey:", "rediss:") + trusting("ca") + client(), "subject alternative");
        refuses(url(RIGHT_HOST) + "sslmode=disable", "");
    }
}
