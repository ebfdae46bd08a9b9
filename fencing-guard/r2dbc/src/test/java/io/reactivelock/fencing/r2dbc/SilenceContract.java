package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.TcpFaults;
import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/**
 * Connections behind a relay that acknowledges and swallows bytes. TCP proves nothing there, and the reply timeout is
 * longer than the patience of these tests, so only the silence limit can end a call.
 * The network benchmark drops real packets.
 */
@Tag("nightly")
@Tag("undelayed") // these tests have a proxy of their own, and count its connections
public abstract class SilenceContract<D extends GuardDatabase> extends GuardContract<D> {
    static final FencingGuardOptions SHORT_LIMIT = PATIENT.silenceLimit(Duration.ofSeconds(5));

    /** The shortest limit within which the detector asks the server again. */
    private static final int ASKING_SECONDS = 15;

    private TcpProxy proxy;

    protected SilenceContract(GuardPair<D> pair) {
        super(pair);
    }

    @BeforeEach
    void advance() {
        await(guard.advance(resource, first));
        proxy = proxy();
    }

    private GuardSubject limited(int connections) {
        return behind(proxy, connections).with(SHORT_LIMIT);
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
        GuardSubject alone = limited(1);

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
                limited(1).write(resource, first, session -> insert(session).then(forget(TcpFaults::swallowReplies)));

        assertFails(write, Kind.UNKNOWN);
        assertThat(written()).isOne();
    }

    /** One test has all these calls, because each outlasts the limit. */
    @Test
    void tellsWorkingSessionsFromADeadConnectionOnABusyServer() { // G13
        FencingGuardOptions asking = PATIENT.silenceLimit(Duration.ofSeconds(ASKING_SECONDS));
        List<String> statements = slowStatements(ASKING_SECONDS + 4);
        GuardSubject healthy = opened(database, Map.of()).with(asking);
        AtomicBoolean isBusy = new AtomicBoolean(true);
        Mono<Void> others = start(borrowing(
                single(database),
                session -> Mono.defer(() -> session.run(database.sleep(0.2)))
                        .repeat(isBusy::get)
                        .then()));
        Mono<Void> slow = start(Flux.fromIterable(statements)
                .flatMap(sql -> {
                    String own = Database.resource();
                    return healthy.advance(own, first)
                            .then(healthy.write(
                                    own, first, session -> session.run(sql).then(insert(session))));
                })
                .then());

        try {
            failure(behind(proxy, 1)
                    .with(asking)
                    .write(
                            resource,
                            first,
                            session -> forget(TcpFaults::swallowRequests).then(insert(session))));
        } finally {
            isBusy.set(false);
        }

        await(slow.then(others));
        assertThat(written()).isEqualTo(statements.size());
    }

    /** MySQL's process list hides a session while it runs a procedure of another user. */
    private List<String> slowStatements(int seconds) {
        if (!(database instanceof MySqlGuardDatabase)) {
            return List.of(database.sleep(seconds));
        }
        String name = "slow_" + Integer.toHexString(resource.hashCode());
        database.owner().execute("CREATE PROCEDURE " + name + "() SQL SECURITY DEFINER DO SLEEP(" + seconds + ")");
        return List.of(database.sleep(seconds), "CALL " + name + "()");
    }

    @Test
    void replacesAllDeadIdleConnectionsAfterTheFirstOne() { // G14
        int size = 5;
        GuardSubject pooled = limited(size);
        List<GuardSession> all =
                await(Flux.range(0, size).concatMap(each -> pooled.borrow()).collectList());
        await(Flux.fromIterable(all).concatMap(GuardSession::close).then());
        List<TcpFaults> forgotten = proxy.connections();
        await(forget(TcpFaults::swallowRequests));

        assertFails(pooled.write(resource, first, this::insert), Kind.TRANSIENT);

        waitUntil(() -> proxy.connections().stream().noneMatch(forgotten::contains));
        await(pooled.write(resource, first, this::insert));
        assertThat(written()).isOne();
    }

    @Test
    void freesTheLockOfAHolderThatCannotReachItsDatabase() { // G13
        LockClient locks = LockClient.create(InMemoryLockBackend.create());
        LockRequest request = LockRequest.of(resource + ":lock").leaseTime(Duration.ofSeconds(10));
        Sinks.Empty<Void> cut = Sinks.empty();

        failure(limited(1)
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
