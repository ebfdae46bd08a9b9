package io.reactivelock.pgguard;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.Lease;
import io.reactivelock.LeaseLostException;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.PostgresExtension;
import io.reactivelock.vertx.VertxLease;
import io.reactivelock.vertx.VertxLockClient;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import io.vertx.pgclient.PgBuilder;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.SqlConnection;
import io.vertx.sqlclient.Tuple;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How a write finds its enclosing leases through the Vert.x context. (E23) */
@Tag("full")
class LockScopeTest {
    private static final FencingGuardOptions PATIENT = FencingGuardOptions.defaults()
            .replyTimeout(PATIENCE.multipliedBy(2))
            .idleInTransactionTimeout(PATIENCE)
            .lockTimeout(PATIENCE);

    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    private static Database database;

    private final VertxInternal vertx = (VertxInternal) Vertx.vertx();
    private final Pool pool = PgBuilder.pool()
            .connectingTo(VertxFencingSubject.options(database, database.host(), database.port()))
            .using(vertx)
            .build();
    private final VertxFencingGuard guard = VertxFencingGuard.create(pool, PATIENT);
    private final InMemoryLockBackend store = InMemoryLockBackend.create();
    private final VertxLockClient locks = VertxLockClient.create(vertx, store);
    private final ContextInternal caller = vertx.createEventLoopContext().duplicate();
    private final LockRequest outer = newLock();
    private final LockRequest inner = newLock();
    private final String insert = "INSERT INTO log (resource) VALUES ('" + inner.name() + "')";

    enum Write {
        WRITE,
        UPDATE,
        LOCK_AND_WRITE,
        ONCE
    }

    enum LockedCall {
        WITH_LOCK,
        LOCK_AND_WRITE,
        LOCK_ALL_AND_WRITE
    }

    @BeforeAll
    static void createTheSchema() {
        database = Database.create(POSTGRES.server());
    }

    @AfterEach
    void close() {
        vertx.close().await();
    }

    @ParameterizedTest
    @EnumSource
    void onlyAnUncheckedWriteSurvivesATakeoverOfItsEnclosingLock(Write form) {
        Future<?> call = underAStaleLock(
                () -> guard.unchecked(() -> write(form, "first")).compose(stored -> write(form, "second")));

        assertStale(call, outer);
        assertThat(written()).isOne();
    }

    @Test
    void onlyAnUncheckedWriteSurvivesTheLossOfItsEnclosingLease() { // B7
        Promise<Void> end = Promise.promise();
        ContextInternal ofWork = lose(caller, outer, end.future());

        await(on(ofWork, () -> guard.unchecked(() -> write(Write.WRITE, "first"))));

        assertThatThrownBy(() -> await(on(ofWork, () -> write(Write.WRITE, "second"))))
                .isInstanceOf(LeaseLostException.class);
        assertThat(written()).isOne();
        end.complete();
    }

    @Test
    void anUncheckedWriteStillChecksItsOwnToken() {
        Future<?> call = guard.withLock(
                locks,
                inner,
                lease -> takeOver(lease).compose(done -> guard.unchecked(() -> guard.write(lease, this::insert))));

        assertStale(call, inner);
        assertThat(written()).isZero();
    }

    @Test
    void uncheckedFailsWithoutAContext() {
        Future<?> call = guard.unchecked(() -> pool.query(insert).execute());

        assertThat(call.cause()).isInstanceOf(IllegalStateException.class).hasMessageContaining("a Vert.x context");
    }

    @Test
    void aLeaseFromUncheckedWorkExemptsNoOtherLock() {
        Promise<VertxLease> granted = Promise.promise();
        Promise<Void> end = Promise.promise();
        Future<Void> holder = on(
                caller,
                () -> guard.unchecked(() -> guard.withLock(locks, inner, lease -> {
                    granted.complete(lease);
                    return end.future();
                })));
        VertxLease lease = await(granted.future());

        assertStale(underAStaleLock(() -> guard.write(lease, this::insert)), outer);

        end.complete();
        await(holder);
        assertThat(written()).isZero();
    }

    @Test
    void aContinuationOfAnEarlierFutureChecksTheEnclosingLock() {
        Future<?> call = underAStaleLock(() -> guard.withLock(locks, inner, this::writeAfterAnEarlierFuture));

        assertStale(call, outer);
        assertThat(written()).isZero();
    }

    @Test
    void aContinuationOfAnEarlierFutureStaysExemptUnderALockOfUncheckedWork() {
        await(underAStaleLock(
                () -> guard.unchecked(() -> guard.withLock(locks, inner, this::writeAfterAnEarlierFuture))));

        assertThat(written()).isOne();
    }

    @Test
    void theWorkKeepsItsScopeIfThePoolRepliesOnAnotherContext() {
        ContextInternal other = vertx.createEventLoopContext();
        Pool wrapped = (Pool) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Pool.class},
                (self, method, arguments) -> method.getName().equals("getConnection")
                        ? on(other, pool::getConnection)
                        : method.invoke(pool, arguments));

        Future<List<String>> names = VertxFencingGuard.create(wrapped, PATIENT)
                .withLock(locks, outer, lease -> Future.succeededFuture(namesInScope()));

        assertThat(await(names)).containsExactly(outer.name());
    }

    @Test
    void aLoopThatSchedulesItselfFromItsWorkCollectsNoReleasedLeases() {
        ContextInternal context = caller;
        for (int round = 0; round < 3; round++) {
            Promise<Object> released = Promise.promise();
            context = await(on(
                    context,
                    () -> guard.withLock(locks, newLock(), lease -> {
                        lease.lost().<Object>map(loss -> loss).onComplete(released);
                        return contextOfATimer();
                    })));
            await(released.future());
        }

        assertThat(namesInScope(context)).hasSize(1);
    }

    @Test
    void aLoopThatSchedulesItselfFromItsWorkCollectsNoLostLeases() {
        ContextInternal context = caller;
        for (int round = 0; round < 3; round++) {
            Promise<Void> end = Promise.promise();
            context = lose(context, outer, end.future());
            end.complete();
        }

        assertThat(namesInScope(context)).containsExactly(outer.name());
        await(on(context, () -> guard.lockAndWrite(locks, outer, this::insert)));
        assertThat(written()).isOne();
    }

    @ParameterizedTest
    @EnumSource
    void theResultReturnsOnTheCallersContextWithoutTheLeases(LockedCall form) {
        Supplier<Future<ContextInternal>> success =
                () -> locked(form, Future::succeededFuture).map(done -> ContextInternal.current());
        Supplier<Future<ContextInternal>> failure = () -> locked(form, () -> Future.<ContextInternal>failedFuture("no"))
                .otherwise(error -> ContextInternal.current());

        assertThat(await(on(caller, success))).isSameAs(caller);
        assertThat(await(on(caller, failure))).isSameAs(caller);
        assertThat(namesInScope(caller)).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void theWorkSeesACopyOfItsCallersLocalData(LockedCall form) {
        localData(caller).put("user", "alice");

        Object seen = await(on(
                caller,
                () -> locked(
                        form,
                        () -> Future.succeededFuture(
                                localData(ContextInternal.current()).put("user", "bob")))));

        assertThat(seen).isEqualTo("alice");
        assertThat(localData(caller)).containsOnly(Map.entry("user", "alice"));
    }

    /** The loss cancels each inner lock in turn, on one stack. */
    @ParameterizedTest
    @ValueSource(ints = {0, 99})
    void theLossOfOneOfAHundredLocksReleasesAllOthers(int lost) { // B7
        List<LockRequest> requests = Stream.generate(Database::resource)
                .limit(100)
                .sorted()
                .map(LockScopeTest::request)
                .toList();
        Promise<Void> end = Promise.promise();

        Future<Void> call = guard.lockAllAndWrite(
                locks,
                requests,
                connection -> insert(connection).compose(done -> {
                    store.endLease(requests.get(lost).name());
                    return end.future();
                }));

        assertThatThrownBy(() -> await(call)).isInstanceOf(LeaseLostException.class);
        end.complete();
        await(guard.lockAllAndWrite(locks, requests, this::insert));
        assertThat(written()).isOne();
    }

    private Future<?> write(Write form, String operation) {
        return switch (form) {
            case WRITE -> guard.withLock(locks, inner, lease -> guard.write(lease, this::insert));
            case UPDATE ->
                guard.withLock(locks, inner, lease -> guard.update(lease.name(), lease.token(), insert, Tuple.tuple()));
            case LOCK_AND_WRITE -> guard.lockAndWrite(locks, inner, this::insert);
            case ONCE -> VertxOnce.create(pool, inner.name(), PATIENT).run(operation, this::insert);
        };
    }

    private <T> Future<T> locked(LockedCall form, Supplier<Future<T>> work) {
        return switch (form) {
            case WITH_LOCK -> guard.withLock(locks, outer, lease -> work.get());
            case LOCK_AND_WRITE -> guard.lockAndWrite(locks, outer, connection -> work.get());
            case LOCK_ALL_AND_WRITE ->
                guard.lockAllAndWrite(locks, List.of(outer, newLock()), connection -> work.get());
        };
    }

    private <T> Future<T> underAStaleLock(Supplier<Future<T>> work) {
        return guard.withLock(locks, outer, lease -> takeOver(lease).compose(done -> work.get()));
    }

    private Future<Boolean> takeOver(VertxLease lease) {
        return guard.fenceOff(lease.name(), lease.token().value());
    }

    /** Returns the context of work that has lost its lease, and that goes on until a future completes. */
    private ContextInternal lose(ContextInternal context, LockRequest request, Future<Void> end) {
        Promise<ContextInternal> ofWork = Promise.promise();
        Function<VertxLease, Future<Void>> work = lease -> {
            ofWork.complete(ContextInternal.current());
            store.endLease(lease.name());
            return end;
        };
        assertThatThrownBy(() -> await(on(context, () -> guard.withLock(locks, request, work))))
                .isInstanceOf(LeaseLostException.class);
        return await(ofWork.future());
    }

    private Future<Void> writeAfterAnEarlierFuture(VertxLease lease) {
        return caller.succeededFuture().compose(earlier -> {
            assertThat(namesInScope()).isEmpty();
            return guard.write(lease, this::insert);
        });
    }

    private Future<ContextInternal> contextOfATimer() {
        return Future.future(fired -> vertx.setTimer(1, timer -> fired.complete(ContextInternal.current())));
    }

    private Future<Void> insert(SqlConnection connection) {
        return connection.query(insert).execute().mapEmpty();
    }

    private long written() {
        return database.number("SELECT count(*) FROM log WHERE resource = '" + inner.name() + "'");
    }

    private static List<String> namesInScope(ContextInternal context) {
        return await(on(context, () -> Future.succeededFuture(namesInScope())));
    }

    private static List<String> namesInScope() {
        return LockScope.current().leases().stream().map(Lease::name).toList();
    }

    private static Map<Object, Object> localData(ContextInternal context) {
        return context.getLocal(ContextInternal.LOCAL_MAP, ConcurrentHashMap::new);
    }

    private static LockRequest newLock() {
        return request(Database.resource());
    }

    private static LockRequest request(String name) {
        return LockRequest.of(name).waitTime(PATIENCE).leaseTime(PATIENCE.multipliedBy(5));
    }

    private static <T> Future<T> on(ContextInternal context, Supplier<Future<T>> call) {
        return Future.future(result -> context.runOnContext(start -> call.get().onComplete(result)));
    }

    private static void assertStale(Future<?> call, LockRequest lock) {
        assertThatThrownBy(() -> await(call))
                .isInstanceOfSatisfying(
                        StaleTokenException.class,
                        stale -> assertThat(stale.resource()).isEqualTo(lock.name()));
    }

    private static <T> T await(Future<T> future) {
        return future.timeout(PATIENCE.toSeconds(), TimeUnit.SECONDS).await();
    }
}
