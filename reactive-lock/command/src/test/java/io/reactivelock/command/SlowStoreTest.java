package io.reactivelock.command;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.RedisServer;
import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import reactor.core.publisher.Mono;

@Tag("nightly")
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "rlock run needs a shell")
@DisplayName("A database that wakes up")
class SlowStoreTest {
    @Test
    @DisplayName("gets more time than the driver's timeout, as a store and as a guard")
    void waitsForFirstReply() {
        try (PostgresServer server = PostgresServer.start();
                TcpProxy proxy = TcpProxy.to(server.host(), server.port());
                TcpProxy toRedis = TcpProxy.to(
                        RedisServer.shared().host(), RedisServer.shared().port())) {
            String direct = server.r2dbcUrl();
            String slow = direct.replace(":" + server.port() + "/", ":" + proxy.port() + "/");
            assertThat(Call.main(Map.of("RLOCK_STORE", direct, "RLOCK_FENCE", direct), List.of("init"))
                            .code())
                    .isZero();
            String slowRedis = "redis://" + toRedis.host() + ":" + toRedis.port();
            proxy.holdRequests();
            toRedis.holdRequests();

            List<Call> calls = List.of(
                    Call.run(slow, List.of("run", "a", "true")),
                    Call.run(direct, List.of("run", "--lease", "1h", "--fence", slow, "b", "true")),
                    Call.run(
                            direct,
                            List.of("run", "--lease", "1h", "--fence", slowRedis, "slow-" + UUID.randomUUID(), "true")),
                    Call.main(Map.of("RLOCK_STORE", slow), List.of("ls")));
            proxy.whenAccepted(3)
                    .and(toRedis.whenAccepted(1))
                    .then(Mono.delay(Duration.ofSeconds(11)))
                    .block(PATIENCE);
            proxy.releaseRequests();
            toRedis.releaseRequests();

            calls.forEach(call -> assertThat(call.code()).as(call.err()).isZero());
        }
    }
}
