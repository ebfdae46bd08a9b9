package io.reactivelock.testservers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lettuce.core.RedisConnectionException;
import io.lettuce.core.api.sync.RedisCommands;
import java.io.UncheckedIOException;
import java.net.URI;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("full")
class RedisServerTest {
    @RegisterExtension
    static final RedisExtension REDIS = new RedisExtension();

    @Test
    void sharesOneServerPerJvmAndIgnoresClose(RedisServer injected) {
        REDIS.server().close();

        assertThat(injected).isSameAs(REDIS.server());
        assertThat(RedisProbe.nameAndVersion(URI.create(injected.uri()), 0)).isNotBlank();
        assertThat(injected.description())
                .startsWith(RedisProbe.nameAndVersion(URI.create(injected.uri()), 0))
                .endsWith(injected.host() + ":" + injected.port());
    }

    @Test
    void startsAndStopsADedicatedServer() {
        URI uri;
        ProcessHandle process;
        try (RedisServer server = RedisServer.start("requirepass secret")) {
            uri = URI.create(server.uri().replace("redis://", "redis://default:secret@"));
            process = ProcessHandle.of(server.pid().orElseThrow()).orElseThrow();
            assertThat(process.isAlive()).isTrue();
            assertThat(server.description()).startsWith(RedisProbe.nameAndVersion(uri, 0) + ", embedded");
        }
        assertThat(process.isAlive()).isFalse();
        assertThatThrownBy(() -> RedisProbe.nameAndVersion(uri, 0)).isInstanceOf(UncheckedIOException.class);
    }

    @Test
    @DisplayName("a killed and restarted server keeps its persisted data, unless it restarts empty")
    void restartsWithOrWithoutItsData() {
        try (RedisServer server = RedisServer.start("appendonly yes", "appendfsync no");
                RedisAdmin admin = new RedisAdmin()) {
            long first = server.pid().orElseThrow();
            admin.ask(server.port(), redis -> redis.set("kept", "1"));

            server.kill();
            server.kill();
            assertThatThrownBy(() -> admin.ask(server.port(), RedisCommands::ping))
                    .isInstanceOf(RedisConnectionException.class);
            server.restart();
            assertThat(admin.<Long>ask(server.port(), redis -> redis.exists("kept")))
                    .isEqualTo(1);
            assertThat(server.pid().orElseThrow()).isNotEqualTo(first);

            server.restartEmpty();
            assertThat(admin.<Long>ask(server.port(), redis -> redis.exists("kept")))
                    .isZero();
        }
    }

    @Test
    void refusesToRestartAnExternalServer(RedisServer shared) {
        RedisServer named = RedisServer.running(URI.create(shared.uri()), "as named");
        assertThatThrownBy(named::restart)
                .isInstanceOf(IllegalStateException.class)
                .hasMessage("the server must be embedded to be killed or restarted, but was " + named.description());
    }
}
