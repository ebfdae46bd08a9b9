package io.reactivelock.pgguard;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.FencingToken;
import io.reactivelock.LeaseLostException;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.PostgresExtension;
import io.reactivelock.testservers.TcpFaults.Cut;
import io.reactivelock.testservers.TcpProxy;
import io.reactivelock.vertx.VertxLease;
import io.reactivelock.vertx.VertxLockClient;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import io.vertx.pgclient.PgBuilder;
import io.vertx.pgclient.PgConnectOptions;
import io.vertx.sqlclient.ClosedConnectionException;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.PoolOptions;
import io.vertx.sqlclient.SqlConnection;
import io.vertx.sqlclient.Tuple;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Failures of the pool and the connections of the Vert.x PostgreSQL client. */
@Tag("full")
class VertxFencingGuardTest {
    private static final String DELETE_NONE = "DELETE FROM log WHERE false";

    private static final FencingGuardOptions PATIENT =
            FencingGuardOptions.defaults().replyTimeout(PATIENCE);

    private static final FencingGuardOptions HASTY =
            FencingGuardOptions.defaults().lockTimeout(Duration.ofMillis(100)).replyTimeout(Duration.ofSeconds(1));

    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    private static Database database;

    private final Vertx vertx = Vertx.vertx();

    private final TcpProxy proxy =
            TcpProxy.to(POSTGRES.server().host(), POSTGRES.server().port());

    private final Pool only = pool(new PoolOptions().setMaxSize(1), true);

    private final VertxFencingGuard guard = VertxFencingGuard.create(only, PATIENT);

    private final VertxFencingGuard hasty = VertxFencingGuard.create(only, HASTY);

    private final String resource = Database.resource();

    private final FencingToken token = Database.token(33);

    @BeforeAll
    static void setUp() {
        database = Database.create(POSTGRES.server());
    }

    @BeforeEach
    void advance() {
        await(guard.advance(resource, token));
    }

    @AfterEach
    void close() {
        proxy.close();
        await(vertx.close());
    }

    enum LockedWrite {
        LOCK_AND_WRITE,
        LOCK_ALL_AND_WRITE,
        WRITE_UNDER_WITH_LOCK
    }

    @ParameterizedTest
    @EnumSource
    void aCloseKeepsTheLocksUntilTheTransactionsCallbackHasEnded(LockedWrite form) { // C13
        InMemoryLockBackend store = InMemoryLockBackend.create();
        LockClient engine =
                LockClient.create(store, LockClientOptions.defaults().disposeTimeout(PATIENCE));
        VertxLockClient locks = VertxLockClient.create(vertx, engine);
        VertxLockClient next = VertxLockClient.create(vertx, store);
        List<LockRequest> requests = Stream.generate(
                        () -> LockRequest.of(Database.resource()).leaseTime(PATIENCE))
                .limit(form == LockedWrite.LOCK_ALL_AND_WRITE ? 2 : 1)
                .toList();
        Promise<Void> begun = Promise.promise();
        Promise<Void> callback = Promise.promise();
        Function<SqlConnection, Future<Void>> work = connection -> {
            begun.complete();
            return callback.future();
        };
        Future<Void> call = switch (form) {
            case LOCK_AND_WRITE -> guard.lockAndWrite(locks, requests.get(0), work);
            case LOCK_ALL_AND_WRITE -> guard.lockAllAndWrite(locks, requests, work);
            case WRITE_UNDER_WITH_LOCK -> guard.withLock(locks, requests.get(0), lease -> guard.write(lease, work));
        };
        await(begun.future());

        Future<Void> closed = locks.close();

        assertThatThrownBy(() -> await(call)).isInstanceOf(LeaseLostException.class);
        await(only.query("SELECT 1").execute()); // the rollback has returned the only connection
        requests.forEach(request -> assertThat(await(next.tryAcquire(request))).isEmpty());
        callback.complete();
        await(closed);
        requests.forEach(request -> assertThat(await(next.tryAcquire(request))).isPresent());
        engine.close().block(PATIENCE);
    }

    @Test
    void parallelBranchesThatReenterStoreEachSale() { // A16, A17
        VertxLockClient locks = VertxLockClient.create(vertx, InMemoryLockBackend.create());
        LockRequest request = LockRequest.of(Database.resource()).waitTime(PATIENCE);
        database.execute("CREATE TABLE sales AS SELECT '" + request.name() + "'::text AS lock, 0 AS sold");
        await(guard.enforce("sales", "lock"));
        Function<VertxLease, Future<Object>> sale = inner -> only.query("SELECT sold FROM sales")
                .execute()
                .compose(rows -> guard.write(
                        inner.name(),
                        inner.token(),
                        connection -> connection
                                .query("UPDATE sales SET sold = "
                                        + (rows.iterator().next().getInteger(0) + 1))
                                .execute()
                                .mapEmpty()));

        await(guard.withLock(
                locks,
                request,
                outer -> Future.all(Stream.generate(() -> guard.withLock(locks.within(outer), request, sale))
                                .limit(100)
                                .toList())
                        // The pool's only connection is taken, so a second advance could not end.
                        .compose(sold -> guard.write(
                                outer.name(),
                                outer.token(),
                                connection -> guard.withLock(
                                        locks.within(outer), request, inner -> Future.succeededFuture())))));

        assertThat(database.number("SELECT sold FROM sales")).isEqualTo(100);
    }

    @Test
    void theLossOfAReentryStopsNoWriteOfItsOuterLease() { // A16, B7
        VertxLockClient locks = VertxLockClient.create(vertx, InMemoryLockBackend.create());
        LockRequest request = LockRequest.of(Database.resource())
                .leaseTime(Duration.ofHours(1))
                .waitTime(PATIENCE);
        Promise<Void> begun = Promise.promise();
        Promise<Void> ofDetached = Promise.promise();
        Promise<Void> slowWork = Promise.promise();
        Function<VertxLease, Future<Void>> leavesACallBehind = turn -> {
            guard.withLock(locks.within(turn), request, inner -> {
                        begun.complete();
                        return slowWork.future();
                    })
                    .onComplete(ofDetached);
            return begun.future();
        };

        Future<Long> written = guard.withLock(
                locks,
                request,
                outer -> guard.withLock(locks.within(outer), request, leavesACallBehind)
                        .compose(returned -> ofDetached.future().otherwiseEmpty())
                        .compose(lost -> guard.update(outer.name(), outer.token(), DELETE_NONE, Tuple.tuple()))
                        .onComplete(done -> slowWork.complete()));

        assertThat(await(written)).isZero();
        assertThat(failure(ofDetached.future())).isInstanceOf(LeaseLostException.class);
    }

    @Test
    void aTimeOutArrivesOnTheCallersContextToo() {
        ContextInternal context = ((VertxInternal) vertx).createWorkerContext();
        List<Context> seen = Collections.synchronizedList(new ArrayList<>());
        Promise<Void> done = Promise.promise();
        proxy.swallowReplies();

        context.runOnContext(
                start -> recordContext(seen, hasty.advance(resource, token)).onComplete(timedOut -> done.complete()));

        await(done.future());
        assertThat(seen).containsExactly(context);
    }

    @Test
    void passesOnAConnectionLossInTheWork() {
        Future<?> write = guard.write(
                resource,
                token,
                connection -> connection.query("SELECT pg_sleep(600)").execute());
        database.await("SELECT count(*) FROM pg_stat_activity WHERE query = 'SELECT pg_sleep(600)'", 1);
        proxy.cut(Cut.FIN);
        Throwable error = failure(write);
        // Otherwise the statement would keep sleeping on the server.
        database.execute("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE query = 'SELECT pg_sleep(600)'");

        assertThat(error).isInstanceOf(ClosedConnectionException.class);
        assertStillWorks();
    }

    @Test
    void aLateReplyDoesNotReachTheNextQuery() { // G7
        proxy.holdReplies();
        assertKind(failure(hasty.advance(resource, token)), Kind.TRANSIENT);
        proxy.releaseReplies();

        assertThat(await(only.query("SELECT 42::bigint").execute())
                        .iterator()
                        .next()
                        .getLong(0))
                .isEqualTo(42);
    }

    @Test
    void aTimeoutDuringPrepareFreesTheConnection() { // G7
        Pool plain = pool(new PoolOptions().setMaxSize(1), false);
        VertxFencingGuard unprepared = VertxFencingGuard.create(plain, PATIENT);
        await(unprepared.advance(resource, token));
        proxy.swallowReplies();

        assertKind(
                failure(VertxFencingGuard.create(plain, HASTY).update(resource, token, DELETE_NONE, Tuple.tuple())),
                Kind.UNKNOWN);
        proxy.heal();

        assertThat(await(unprepared.update(resource, token, DELETE_NONE, Tuple.tuple())))
                .isZero();
    }

    @Test
    void aCheckWithoutAReplyClosesTheCallersConnection() { // G7
        Throwable error = failure(only.withTransaction(connection -> {
            proxy.swallowReplies();
            return hasty.check(connection, resource, token);
        }));

        assertKind(error, Kind.TRANSIENT);
        proxy.heal();
        assertStillWorks();
    }

    @ParameterizedTest
    @EnumSource
    void reportsOrReplacesAConnectionThatDiedInThePool(Cut cut) {
        proxy.cut(cut);

        Throwable error = guard.update(resource, token, DELETE_NONE, Tuple.tuple())
                .map(rows -> (Throwable) null)
                .otherwise(failure -> failure)
                .await();

        if (error != null) {
            assertThat(error).isInstanceOf(FencingGuardException.class);
        }
        assertStillWorks();
    }

    @Test
    void reportsAnExhaustedOrClosedPoolAsTransient() { // G7
        Pool impatient = pool(
                new PoolOptions()
                        .setMaxSize(1)
                        .setConnectionTimeout(100)
                        .setConnectionTimeoutUnit(TimeUnit.MILLISECONDS),
                true);
        // A login that does not end takes the only place, so no connection has to be ready within the pool's timeout.
        proxy.holdReplies();
        impatient.getConnection().onSuccess(SqlConnection::close);
        assertKind(failure(VertxFencingGuard.create(impatient).advance(resource, token)), Kind.TRANSIENT);
        proxy.releaseReplies();

        Pool full = pool(new PoolOptions().setMaxSize(1).setMaxWaitQueueSize(0), true);
        SqlConnection last = await(full.getConnection());
        assertKind(failure(VertxFencingGuard.create(full).advance(resource, token)), Kind.TRANSIENT);
        await(last.close());

        await(full.close());
        assertKind(failure(VertxFencingGuard.create(full).advance(resource, token)), Kind.TRANSIENT);
    }

    @Test
    void failsCallsAfterItsVertxIsClosed() {
        Vertx other = Vertx.vertx();
        Pool pool = PgBuilder.pool()
                .connectingTo(VertxFencingSubject.options(database, proxy.host(), proxy.port()))
                .using(other)
                .build();
        VertxFencingGuard late = VertxFencingGuard.create(pool);
        await(late.advance(resource, token));
        await(other.close());

        assertKind(failure(late.advance(resource, token)), Kind.TRANSIENT);
        assertKind(failure(late.write(resource, token, connection -> Future.succeededFuture())), Kind.TRANSIENT);
    }

    private void assertStillWorks() {
        // The pool may notice a cut connection only at its next use.
        assertThat(guard.update(resource, token, DELETE_NONE, Tuple.tuple())
                        .recover(first -> guard.update(resource, token, DELETE_NONE, Tuple.tuple()))
                        .await())
                .isZero();
    }

    private Pool pool(PoolOptions options, boolean preparedOnce) {
        PgConnectOptions connections = VertxFencingSubject.options(database, proxy.host(), proxy.port())
                .setCachePreparedStatements(preparedOnce);
        return PgBuilder.pool()
                .with(options)
                .connectingTo(connections)
                .using(vertx)
                .build();
    }

    private static <T> Future<T> recordContext(List<Context> seen, Future<T> result) {
        return result.onComplete(done -> seen.add(Vertx.currentContext()));
    }

    private static <T> T await(Future<T> future) {
        return future.await();
    }

    private static Throwable failure(Future<?> future) {
        return future.map(value -> (Throwable) new AssertionError("passed: " + value))
                .otherwise(error -> error)
                .await();
    }

    private static void assertKind(Throwable error, Kind kind) {
        assertThat(error)
                .isInstanceOfSatisfying(
                        FencingGuardException.class,
                        e -> assertThat(e.kind()).describedAs(e.getMessage()).isEqualTo(kind));
    }
}
