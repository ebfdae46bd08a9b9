package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionFactoryMetadata;
import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.internal.locking.GuardedLocking;
import io.reactivelock.fencing.internal.locking.LockFence;
import io.reactivelock.fencing.r2dbc.tools.TransactionLock;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.PostgresServer;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** Leases in a call's Context that must not fail it. */
class OtherLeasesTest {
    private static final String WRITE = "INSERT INTO log (resource) VALUES ('a')";

    private final Database database = Database.create(PostgresServer.shared());
    private final R2dbcFencingGuard guard = R2dbcFencingGuard.create(database.factory());
    private final LockClient locks = LockClient.create(InMemoryLockBackend.create());

    @AfterEach
    void close() {
        locks.close().block(PATIENCE);
    }

    private static LockRequest request(String name) {
        return LockRequest.of(name).leaseTime(Duration.ofHours(1));
    }

    @Test
    void aTaskIgnoresALockThatPassesOnWhileItWaitsForAConnection() { // E23
        Sinks.Empty<Void> asked = Sinks.empty();
        Sinks.Empty<Void> gate = Sinks.empty();
        R2dbcFencingGuard waiting = R2dbcFencingGuard.create(new ConnectionFactory() {
            @Override
            public Publisher<? extends Connection> create() {
                return gate.asMono()
                        .doOnSubscribe(subscription -> asked.tryEmitEmpty())
                        .then(Mono.from(database.factory().create()));
            }

            @Override
            public ConnectionFactoryMetadata getMetadata() {
                return database.factory().getMetadata();
            }
        });
        CompletableFuture<Void> task = guard.withLock(locks, request("outer"), outer -> {
                    Mono<Void> write = waiting.lockAndWrite(
                            locks, request("own"), tx -> Database.run(tx, WRITE).then());
                    return asked.asMono()
                            .thenReturn(write.contextWrite(outer::putInto).toFuture());
                })
                .blockOptional(PATIENCE)
                .orElseThrow();

        guard.withLock(locks, request("outer"), next -> Mono.empty()).block(PATIENCE);
        gate.tryEmitEmpty();

        assertThat(task).succeedsWithin(PATIENCE);
        assertThat(database.number("SELECT count(*) FROM log")).isOne();
    }

    @Test
    void aToolNeedsNoFencesUnderALockOfAnotherDatabase() {
        TransactionLock tool =
                TransactionLock.create(Database.empty(PostgresServer.shared()).factory());

        Mono<String> call =
                guard.withLock(locks, request("outer"), lease -> tool.withLock("a", tx -> Mono.just("done")));

        assertThat(call.block(PATIENCE)).isEqualTo("done");
    }

    @Test
    void aLeaseWhoseTokenHasNoLockNameAdvancesFirst() { // E2
        GuardedLocking.Locks<Long> own = (request, work) -> locks.withLock(request, lease -> {
            FencingToken token =
                    new FencingToken(lease.token().value(), lease.token().holder());
            Lease nameless = (Lease) Proxy.newProxyInstance(
                    Lease.class.getClassLoader(),
                    new Class<?>[] {Lease.class},
                    (proxy, method, values) -> method.getName().equals("token") ? token : method.invoke(lease, values));
            return work.apply(nameless).single();
        });

        Flux<Long> fence = GuardedLocking.<Long>beginningWithTransaction(
                List.of(new GuardedLocking.Step<>(request("a"), own, LockFence.of(guard))),
                held -> guard.highestToken("a")
                        .map(highest -> held.getFirst().token().value() - highest.value()));

        assertThat(fence.blockLast(PATIENCE)).isZero();
    }
}
