package io.reactivelock.generated.cancellation;

import io.reactivelock.LockClient;
import io.reactivelock.generated.Database;
import io.reactivelock.generated.Patience;
import io.reactivelock.pgguard.VertxFencingGuard;
import io.reactivelock.vertx.VertxLockClient;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.SqlConnection;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import reactor.core.publisher.Mono;

/** A Vert.x future cannot be cancelled, so this application fails its work when the client disconnects. */
final class VertxBank implements Bank {
    private final Pool pool;
    private final VertxFencingGuard guard;
    private final VertxLockClient locks;

    VertxBank(Database database, LockClient locks) {
        this.pool = database.vertxPool("SELECT 1");
        this.guard = VertxFencingGuard.create(pool, Patience.OPTIONS);
        this.locks = VertxLockClient.create(database.vertx(), locks);
        Patience.await("the schema", guard.createSchema());
    }

    @Override
    public Mono<Void> lockedTransfer(int id) {
        CompletableFuture<Void> disconnect = new CompletableFuture<>();
        return toMono(() -> guard.lockAndWrite(locks, ACCOUNT, tx -> transferUntil(disconnect, tx, id)))
                .doOnCancel(() -> disconnect.complete(null));
    }

    private static Future<Void> transferUntil(CompletableFuture<Void> disconnect, SqlConnection tx, int id) {
        Promise<Void> work = Promise.promise();
        Future.fromCompletionStage(disconnect, Vertx.currentContext())
                .onComplete(gone -> work.tryFail("the client has disconnected"));
        Supplier<Future<Void>> next = () -> work.future().failed() ? work.future() : insert(tx, id);
        next.get().compose(first -> next.get()).onComplete(work::tryComplete, work::tryFail);
        return work.future();
    }

    @Override
    public Mono<Void> plainTransfer(int id, Mono<Void> pause) {
        return toMono(() -> pool.withTransaction(tx -> insert(tx, id)
                .compose(first -> Future.fromCompletionStage(pause.toFuture()))
                .compose(resumed -> insert(tx, id))));
    }

    @Override
    public Mono<Void> autoCommitTransfer(int id) {
        return toMono(() -> pool.query(Bank.insertBoth(id)).execute().mapEmpty());
    }

    private static Future<Void> insert(SqlConnection connection, int id) {
        return connection.query(Bank.insert(id)).execute().mapEmpty();
    }

    private static Mono<Void> toMono(Supplier<Future<Void>> call) {
        return Mono.create(sink -> call.get().onComplete(done -> sink.success(), sink::error));
    }

    @Override
    public void close() {
        pool.close();
    }
}
