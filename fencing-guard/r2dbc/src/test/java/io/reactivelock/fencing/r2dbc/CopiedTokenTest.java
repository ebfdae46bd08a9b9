package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.Result;
import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.r2dbc.internal.CheckedConnections;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.lang.ref.WeakReference;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

/** A holder advances with an equal copy of its token, as after a trip through JSON, and then drops that copy. */
@DisplayName("E23: a lease stays fenced after the garbage collector has removed the copy of its token")
class CopiedTokenTest {
    private final String name = UUID.randomUUID().toString();
    private final ConnectionFactory factory = Database.shared().factory();
    private final CheckedConnections checked = new CheckedConnections(factory, context -> null);
    private final R2dbcFencingGuard guard = R2dbcFencingGuard.create(factory);
    private final LockClient locks = LockClient.create(InMemoryLockBackend.create());
    private final Lease granted = Objects.requireNonNull(
            locks.acquire(LockRequest.of(name).leaseTime(Duration.ofHours(1))).block(PATIENCE));

    @AfterEach
    void close() {
        locks.close().block(PATIENCE);
    }

    @Test
    void afterAnAdvanceOutsideTheContextOfTheLease() {
        assertStaysFenced(granted, copy -> guard.advance(name, copy));
    }

    @Test
    void afterAnAdvanceUnderTheLeaseOfAnotherKindOfClient() {
        Lease lease = ofAnotherKindOfClient();

        assertStaysFenced(lease, copy -> guard.advance(name, copy).contextWrite(lease::putInto));
    }

    @Test
    void afterAnAdvanceOfSeveralTokens() {
        Lease lease = ofAnotherKindOfClient();

        assertStaysFenced(lease, copy -> guard.advance(Map.of(name, copy)).contextWrite(lease::putInto));
    }

    /** Returns a lease whose token the engine has never seen. */
    private Lease ofAnotherKindOfClient() {
        FencingToken token = new FencingToken(granted.token().value(), new Holder(1, 1), name);
        return (Lease) Proxy.newProxyInstance(
                Lease.class.getClassLoader(), new Class<?>[] {Lease.class}, (self, method, arguments) -> {
                    if (method.isDefault()) {
                        return InvocationHandler.invokeDefault(self, method, arguments);
                    }
                    return method.getName().equals("token") ? token : method.invoke(granted, arguments);
                });
    }

    private void assertStaysFenced(Lease lease, Function<FencingToken, Mono<Void>> advance) {
        WeakReference<FencingToken> copy = advanceWithACopy(lease.token(), advance);
        guard.advance(name, new FencingToken(lease.token().value() + 1, new Holder(7, 7)))
                .block(PATIENCE);
        waitUntil(() -> {
            System.gc();
            return copy.get() == null;
        });

        assertThatThrownBy(() -> write(lease.putInto(Context.empty()))).isInstanceOf(StaleTokenException.class);
    }

    private static WeakReference<FencingToken> advanceWithACopy(
            FencingToken own, Function<FencingToken, Mono<Void>> advance) {
        FencingToken copy = new FencingToken(own.value(), own.holder(), own.lock());
        advance.apply(copy).block(PATIENCE);
        return new WeakReference<>(copy);
    }

    private void write(Context context) {
        Flux.usingWhen(
                        checked.create(factory.create()),
                        connection -> Flux.from(connection
                                        .createStatement("CREATE TEMPORARY TABLE copied (n int)")
                                        .execute())
                                .concatMap(Result::getRowsUpdated),
                        Connection::close)
                .contextWrite(context)
                .blockLast(PATIENCE);
    }
}
