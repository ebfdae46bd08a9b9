package io.reactivelock.fencing.r2dbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.TcpFaults;
import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/**
 * Connections whose packets vanish. The reply timeout is longer than the patience of these tests, so only the watch can
 * end a call. It needs several seconds of real time for that.
 */
@Tag("nightly")
public abstract class SilenceContract<D extends GuardDatabase> extends GuardContract<D> {

    /** Longer than the watch needs to give up a connection. */
    static final int SLOW_SECONDS = 9;

    private TcpProxy proxy;

    protected SilenceContract(GuardPair<D> pair) {
        super(pair);
    }

    @BeforeEach
    void advance() {
        await(guard.advance(resource, first));
        proxy = proxy();
    }

    private GuardSubject patient(int connections) {
        return behind(proxy, connections).with(PATIENT);
    }

    /** Affects the connections that are open now, as a router does that forgets them. New ones work. */
    private Mono<Void> forget(Consumer<TcpFaults> fault) {
        return blocking(() -> proxy.connections().forEach(fault));
    }

    @Test
    void endsWorkWhoseRequestVanishes() { // G13
        endsWorkAfter(TcpFaults::swallowRequests);
    }

    @Test
    void endsWorkWhoseReplyVanishes() { // G13
        endsWorkAfter(TcpFaults::swallowReplies);
    }

    private void endsWorkAfter(Consumer<TcpFaults> fault) {
        GuardSubject alone = patient(1);

        Throwable error = failure(alone.write(
                resource, first, session -> insert(session).then(forget(fault)).then(insert(session))));

        assertThat(error instanceof FencingGuardException own && own.isOutcomeUnknown())
                .describedAs("%s", error)
                .isFalse();
        await(alone.write(resource, first, this::insert));
        assertThat(written()).isOne();
    }

    @Test
    void reportsACommitWhoseReplyVanishesAsUnknown() { // G13, A12
        Mono<Void> write =
                patient(1).write(resource, first, session -> insert(session).then(forget(TcpFaults::swallowReplies)));

        assertFails(write, Kind.UNKNOWN);
        assertThat(written()).isOne();
    }

    @Test
    void letsAStatementRunForAnyTime() { // G13
        GuardSubject alone = patient(1);

        await(alone.write(
                resource,
                first,
                session -> session.run(database.sleep(SLOW_SECONDS)).then(insert(session))));

        assertThat(written()).isOne();
        assertThat(proxy.accepted()).describedAs("the watch has asked").isGreaterThan(1);
    }

    @Test
    void replacesAllIdleConnectionsAfterTheFirstSilentOne() { // G14
        int size = 5;
        GuardSubject pooled = patient(size);
        List<GuardSession> all =
                await(Flux.range(0, size).concatMap(each -> pooled.borrow()).collectList());
        await(Flux.fromIterable(all).concatMap(GuardSession::close).then());
        List<TcpFaults> forgotten = proxy.connections();
        await(forget(TcpFaults::swallowRequests));

        await(pooled.write(resource, first, this::insert));

        assertThat(written()).isOne();
        await(Mono.fromSupplier(() -> proxy.connections().stream().noneMatch(forgotten::contains))
                .filter(areClosed -> areClosed)
                .repeatWhenEmpty(open -> open.delayElements(Duration.ofMillis(50))));
    }

    @Test
    void freesTheLockOfAHolderThatCannotReachItsDatabase() { // G13
        LockClient locks = LockClient.create(InMemoryLockBackend.create());
        LockRequest request = LockRequest.of(resource + ":lock").leaseTime(Duration.ofSeconds(10));
        Sinks.Empty<Void> cut = Sinks.empty();

        failure(patient(1)
                .lockAndWrite(
                        locks,
                        request,
                        session -> insert(session)
                                .then(blocking(proxy::swallowRequests))
                                .doOnSuccess(done -> cut.tryEmitEmpty())
                                .then(insert(session))));

        await(cut.asMono());
        assertThat(await(locks.acquire(request))).isNotNull();
        assertThat(written()).isZero();
        await(locks.close());
    }
}
