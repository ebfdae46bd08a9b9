package io.reactivelock.sql.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.ChangesJvm;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Hooks;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

@ChangesJvm("sets the hook for dropped errors")
class DedicatedConnectionTest {
    private final Sinks.Empty<Object> reply = Sinks.empty();
    private final DedicatedConnection dedicated = new DedicatedConnection(
            awaitingReply(ConnectionFactory.class),
            new ReplyTimeouts(Duration.ofMinutes(2)),
            error -> false,
            closed -> Mono.empty());

    @AfterEach
    void resetHook() {
        Hooks.resetOnErrorDropped();
    }

    @Test
    void logsNoErrorIfAStatementFailsAfterItsCallerHasCancelled() {
        assertFailsQuietly(dedicated.send(awaitingReply(Connection.class), reply.asMono()));
    }

    @Test
    void logsNoErrorIfConnectingFailsAfterItsCallerHasCancelled() {
        assertFailsQuietly(dedicated.get());
    }

    private void assertFailsQuietly(Mono<?> call) {
        List<Throwable> dropped = new CopyOnWriteArrayList<>();
        Hooks.onErrorDropped(dropped::add);

        call.subscribe().dispose();
        assertThat(reply.currentSubscriberCount()).as("the call continues").isOne();
        reply.tryEmitError(new IOException("socket closed")).orThrow();

        assertThat(dropped).isEmpty();
    }

    private <T> T awaitingReply(Class<T> type) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (self, method, arguments) -> reply.asMono()));
    }
}
