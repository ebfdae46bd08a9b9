package io.reactivelock.fencing.r2dbc.internal;

import static io.reactivelock.fencing.r2dbc.Database.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.internal.text.UserStatement;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import reactor.core.publisher.Mono;

/** The order of a leased connection's steps, which is the same for every driver. */
class LeasedConnectionTest {
    /** Longer than the test waits, so that no timer ends a deadlock. */
    private static final Duration NEVER = Duration.ofHours(1);

    private final ConnectionFactory factory = Database.shared().factory();
    private final CheckedConnections checked = new CheckedConnections(factory, context -> null);
    private final R2dbcFencingGuard guard =
            R2dbcFencingGuard.create(factory, FencingGuardOptions.defaults().replyTimeout(NEVER));
    private final LockClient locks = LockClient.create(InMemoryLockBackend.create());

    @AfterEach
    void close() {
        locks.close().block(PATIENCE);
    }

    static Stream<Named<Function<LeasedConnection, Mono<Void>>>> endings() {
        return Stream.of(Named.of("close", LeasedConnection::close), Named.of("rollback", LeasedConnection::rollBack));
    }

    /** A lost lease closes the connection on another thread, at any moment of a write. */
    @ParameterizedTest
    @MethodSource("endings")
    void anEndThatOvertakesAStartingWriteDoesNotWaitForIt(Function<LeasedConnection, Mono<Void>> ending) { // E23
        CompletableFuture<CompletableFuture<Void>> end = new CompletableFuture<>();

        // The write starts on the connection's event loop, so the reply to the end cannot arrive before it.
        Function<LeasedConnection, Mono<Void>> overtaken = connection -> connection
                .send(new UserRequest(connection.real(), Mono.empty(), UserStatement.WRITING))
                .doFirst(() -> end.complete(ending.apply(connection).toFuture()))
                .then();
        CompletableFuture<Void> write = onLeased(
                        connection -> connection.begin(null).then(overtaken.apply(connection)))
                .toFuture();

        assertThat(end.thenCompose(Function.identity())).succeedsWithin(PATIENCE);
        assertThat(write)
                .failsWithin(PATIENCE)
                .withThrowableThat()
                .havingCause()
                .isInstanceOf(FencingGuardException.class)
                .withMessageContaining("the work has ended");
    }

    private Mono<Void> onLeased(Function<LeasedConnection, Mono<Void>> work) {
        return guard.withLock(
                locks,
                LockRequest.of(UUID.randomUUID().toString()).leaseTime(NEVER),
                lease -> Mono.usingWhen(
                        checked.create(factory.create())
                                .map(handle -> ((LeasedHandle) Proxy.getInvocationHandler(handle)).connection()),
                        work,
                        LeasedConnection::close));
    }
}
