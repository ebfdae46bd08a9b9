package io.reactivelock.pgguard;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.fencing.r2dbc.GuardContract;
import io.reactivelock.fencing.r2dbc.GuardDatabase;
import io.reactivelock.fencing.r2dbc.GuardPair;
import io.reactivelock.fencing.r2dbc.MySqlGuardDatabase;
import io.reactivelock.fencing.r2dbc.OnceSubject;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.fencing.r2dbc.tools.Once;
import io.reactivelock.pgguard.internal.ClientInternals;
import io.reactivelock.pgguard.reactor.ReactorFencingGuard;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.vertx.VertxLockClient;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.Row;
import io.vertx.sqlclient.RowSet;
import io.vertx.sqlclient.SqlConnection;
import io.vertx.sqlclient.Transaction;
import io.vertx.sqlclient.Tuple;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import reactor.core.publisher.Mono;

/** The features that only Vert.x has: contexts, futures, and wrapped pools. */
abstract class VertxContract<D extends GuardDatabase> extends GuardContract<D> {
    private final VertxFencingSubject subject = (VertxFencingSubject) single(database);
    private final VertxFencingGuard future = subject.guard();
    private final Pool only = subject.pool();
    private final Vertx vertx = subject.metrics().vertx();
    private final List<Context> seen = new CopyOnWriteArrayList<>();

    VertxContract(GuardPair<D> pair) {
        super(pair);
    }

    @BeforeEach
    void advance() {
        await(subject.advance(resource, first));
    }

    @Test
    void theReactorViewFencesOff() {

        FencingGuard view = ReactorFencingGuard.of(future);
        assertThat(view.options()).isSameAs(future.options());
        assertThat(view.highestToken(resource).block(PATIENCE)).isEqualTo(first);
        assertThat(view.highestToken(resource + "x").block(PATIENCE)).isNull();
        assertThat(view.fenceOff(resource + "x", first.value()).block(PATIENCE)).isTrue();

        assertThat(view.fenceOff(resource, first.value()).block(PATIENCE)).isTrue();

        assertThatThrownBy(() -> view.advance(resource, first).block(PATIENCE)).isInstanceOf(StaleTokenException.class);
    }

    @Test
    void findsTheSizeOfTheClientsPool() {
        assertThat(ClientInternals.maxSize(only)).isOne();
    }

    enum ContextKind {
        EVENT_LOOP,
        WORKER,
        DUPLICATE,
        DUPLICATE_OF_WORKER
    }

    private ContextInternal context(ContextKind kind) {
        VertxInternal internal = (VertxInternal) vertx;
        return switch (kind) {
            case EVENT_LOOP -> internal.createEventLoopContext();
            case WORKER -> internal.createWorkerContext();
            case DUPLICATE -> internal.createEventLoopContext().duplicate();
            case DUPLICATE_OF_WORKER -> internal.createWorkerContext().duplicate();
        };
    }

    @ParameterizedTest
    @EnumSource
    void everyResultArrivesOnTheCallersContext(ContextKind kind) {
        ContextInternal context = context(kind);
        CompletableFuture<ContextInternal> ofWork = new CompletableFuture<>();
        VertxLockClient locks = VertxLockClient.create(vertx, InMemoryLockBackend.create());

        on(
                context,
                () -> Future.join(List.of(
                        recordContext(future.createSchema()),
                        recordContext(future.advance(resource, first)),
                        recordContext(future.advance(resource, Database.token(1))),
                        recordContext(future.update(resource, first, "DELETE FROM log WHERE false", Tuple.tuple())),
                        recordContext(future.update(resource, first, "DELETE FROM nowhere", Tuple.tuple())),
                        recordContext(future.write(
                                resource, first, connection -> recordContext(Future.succeededFuture("work")))),
                        recordContext(future.write(
                                resource,
                                first,
                                connection -> recordContext(
                                        connection.query("SELECT missing").execute()))),
                        recordContext(VertxOnce.create(only, resource, future.options())
                                .run("id", connection -> recordContext(Future.succeededFuture("work")))),
                        recordContext(future.withLock(
                                locks,
                                LockRequest.of(resource + kind)
                                        .waitTime(PATIENCE)
                                        .leaseTime(PATIENCE),
                                lease -> Future.succeededFuture(ofWork.complete(ContextInternal.current())))))));

        assertThat(seen).hasSize(12).containsOnly(context);
        assertThat(ofWork.join().unwrap()).as("the work runs on a copy").isSameAs(context.unwrap());
    }

    @Test
    void worksOnACopyOfTheCallersContextBehindAWrappedPool() {
        Pool wrapped = (Pool) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Pool.class},
                (self, method, args) -> method.invoke(only, args));
        VertxFencingGuard behind = database instanceof MySqlGuardDatabase
                ? VertxFencingGuard.createForMySql(wrapped, FencingGuardOptions.defaults())
                : VertxFencingGuard.create(wrapped);
        VertxLockClient locks = VertxLockClient.create(vertx, InMemoryLockBackend.create());
        ContextInternal worker = context(ContextKind.WORKER);

        on(
                worker,
                () -> behind.withLock(
                        locks,
                        LockRequest.of(resource).waitTime(PATIENCE).leaseTime(PATIENCE),
                        lease -> recordContext(behind.write(lease, tx -> recordContext(write(tx))))
                                .compose(done ->
                                        recordContext(behind.update(resource, lease.token(), insert(), Tuple.tuple())))
                                .compose(done -> recordContext(behind.advance(resource, Database.token(1))))));

        ContextInternal copy = (ContextInternal) seen.getFirst();
        assertThat(seen).hasSize(4).containsOnly(copy);
        assertThat(copy.unwrap()).isSameAs(worker);
        assertThat(written()).isEqualTo(2);
    }

    @Test
    void aCheckCompletesOnTheCallersContextAndNotTheConnections() {
        SqlConnection connection = only.getConnection().await();
        Transaction open = connection.begin().await();
        ContextInternal context = context(ContextKind.WORKER);

        on(context, () -> recordContext(future.check(connection, resource, first)));

        assertThat(seen).containsExactly(context);
        open.commit().await();
        connection.close().await();
    }

    /** No lock call encloses these tokens, so the work names the other one itself. */
    @Test
    void aWorkChecksASecondLeaseOnItsConnection() {
        String other = Database.resource();
        Supplier<Future<?>> transfer = () -> future.write(
                resource, first, tx -> future.check(tx, other, first).compose(checked -> write(tx)));
        future.advance(Map.of(resource, first, other, first)).await();

        transfer.get().await();
        future.advance(other, second).await();

        assertThatThrownBy(() -> transfer.get().await()).isInstanceOf(StaleTokenException.class);
        assertThat(written()).isOne();
    }

    @Test
    void failsWorkThatReturnsNoFuture() { // G7
        assertThatThrownBy(() ->
                        future.write(resource, first, VertxContract::returnNull).await())
                .hasMessage("the work returned no future");
        assertThatThrownBy(() -> VertxOnce.create(only, resource, future.options())
                        .run("id", VertxContract::returnNull)
                        .await())
                .hasMessage("the work returned no future");

        await(subject.write(resource, first, this::insert)
                .then(subject.once(resource).run("id", this::insert)));
        assertThat(written()).isEqualTo(2);
    }

    @Test
    void rejectsAWrongNumberOfParametersAtCallTime() {
        assertThatIllegalArgumentException()
                .isThrownBy(() ->
                        future.update(resource, first, database.sql("DELETE FROM log WHERE op = $1"), Tuple.tuple()))
                .withMessageContaining("1 parameters, but got 0");
    }

    @Test
    void sharesFencesAndOperationsWithR2dbc() { // E1, T6
        ConnectionFactory factory = database.sessions(database.host(), database.port(), Map.of());
        Once other = Once.create(factory, resource);
        OnceSubject once = subject.once(resource);
        String text = "it's \\ \u00e4 \ud83d\ude00";

        await(once.run(text, this::insert).then(once.remember("vertx", it -> Mono.just(text))));
        await(other.remember("r2dbc", it -> Mono.just(text)));
        await(R2dbcFencingGuard.create(factory).advance(resource, second));

        assertThat(await(other.<String>run(text, it -> Mono.just("again")))).isNull();
        assertThat(await(other.remember("vertx", it -> Mono.just("again")))).isEqualTo(text);
        assertThat(await(once.remember("r2dbc", it -> Mono.just("again")))).isEqualTo(text);
        assertThat(await(subject.highestToken(resource))).isEqualTo(second);
        assertThat(catchThrowable(
                        () -> future.write(resource, first, this::write).await()))
                .isInstanceOf(StaleTokenException.class);
        await(subject.write(resource, second, this::insert));
    }

    private String insert() {
        return "INSERT INTO log (resource) VALUES ('" + resource + "')";
    }

    private Future<RowSet<Row>> write(SqlConnection connection) {
        return connection.query(insert()).execute();
    }

    private <T> Future<T> recordContext(Future<T> result) {
        return result.onComplete(done -> seen.add(Vertx.currentContext()));
    }

    /** Starts calls on a context, and waits for any outcome. */
    private static void on(Context context, Supplier<Future<?>> calls) {
        Promise<Void> ended = Promise.promise();
        context.runOnContext(start -> calls.get().onComplete(done -> ended.complete()));
        ended.future().await();
    }

    @SuppressWarnings("NullAway") // a caller in another language can return null
    private static Future<String> returnNull(SqlConnection connection) {
        return null;
    }
}
