package io.reactivelock.generated.programs;

import io.reactivelock.FencingToken;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.generated.Database;
import io.reactivelock.generated.Patience;
import io.reactivelock.pgguard.VertxFencingGuard;
import io.reactivelock.pgguard.VertxOnce;
import io.reactivelock.vertx.VertxLockClient;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.SqlConnection;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Function;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

final class VertxTarget implements Target {
    private final Context context;
    private final Pool pool;
    private final VertxLockClient locks;
    private final VertxFencingGuard guard;

    VertxTarget(Database database, LockClient locks) {
        this.context = database.vertx().getOrCreateContext();
        this.pool = database.vertxPool("SELECT 1");
        this.locks = VertxLockClient.create(database.vertx(), locks);
        this.guard = VertxFencingGuard.create(pool, Patience.OPTIONS);
    }

    @Override
    public Mono<Void> createSchema() {
        return Futures.toMono(guard::createSchema);
    }

    @Override
    public Map<String, EntryPoint> entryPoints() {
        VertxOnce once = VertxOnce.create(pool, "consumer", Patience.OPTIONS);
        return Map.of(
                "write", of((name, work) -> leased(name, token -> guard.write(name, token, work))),
                "writeOnce", of((name, work) -> leased(name, token -> guard.writeOnce(name, token, "operation", work))),
                // the first lease creates the fence, so that the transaction can advance it
                "lockAndWrite",
                        of((name, work) -> leased(name, token -> Future.succeededFuture())
                                .compose(created -> guard.lockAndWrite(locks, request(name), work))),
                "VertxOnce.run", of(once::run),
                "VertxOnce.remember",
                        of((name, work) ->
                                once.remember(name, tx -> work.apply(tx).map("result"))));
    }

    @Override
    public EntryPoint withoutHandle() {
        return of((name, work) -> leased(
                name,
                token -> pool.withTransaction(tx -> guard.check(tx, name, token).compose(checked -> work.apply(tx)))));
    }

    private EntryPoint of(BiFunction<String, Function<SqlConnection, Future<Void>>, Future<?>> method) {
        return (name, work) -> Futures.toMono(() ->
                        method.apply(name, tx -> Futures.start(work.apply(new VertxStatements(tx, context)))))
                .subscribeOn(Schedulers.fromExecutor(task -> context.runOnContext(nothing -> task.run())));
    }

    private <T> Future<T> leased(String name, Function<FencingToken, Future<T>> call) {
        return guard.withLock(locks, request(name), lease -> call.apply(lease.token()));
    }

    private static LockRequest request(String name) {
        return LockRequest.of(name).leaseTime(Patience.LEASE);
    }

    @Override
    public Mono<Void> drain() {
        return Futures.toMono(() -> pool.query("SELECT 1").execute()).then();
    }

    @Override
    public List<Style> styles() {
        return List.of(new FutureStyle(), new FutureStyle(), new ReactorStyle(), new CoroutineStyle());
    }

    @Override
    public List<Form> forms() {
        return List.of(Form.values());
    }

    @Override
    public boolean canCancel() {
        return false;
    }

    @Override
    public void close() {
        var _ = pool.close();
    }
}
