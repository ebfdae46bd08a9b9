package io.reactivelock.generated.cancellation;

import io.reactivelock.LockClient;
import io.reactivelock.fencing.mutiny.MutinyFencingGuard;
import io.reactivelock.generated.Database;
import io.reactivelock.generated.Patience;
import io.reactivelock.mutiny.MutinyLockClient;
import io.smallrye.mutiny.Uni;
import io.vertx.core.Context;
import io.vertx.mutiny.sqlclient.Pool;
import io.vertx.mutiny.sqlclient.SqlConnection;
import java.util.Map;
import reactor.core.publisher.Mono;

/** An application with the libraries of Quarkus 3. */
final class MutinyBank implements Bank {
    private final Context context;
    private final Pool pool;
    private final MutinyFencingGuard guard;
    private final MutinyLockClient locks;

    MutinyBank(Database database, LockClient locks) {
        this.context = database.vertx().getOrCreateContext();
        this.pool = Pool.newInstance(database.vertxPool("SELECT 1"));
        this.guard = MutinyFencingGuard.create(pool, Patience.OPTIONS);
        this.locks = MutinyLockClient.create(locks);
        Patience.await("the schema", onEventLoop(guard.createSchema()));
    }

    @Override
    public Mono<Void> lockedTransfer(int id) {
        return onEventLoop(guard.lockAndWrite(
                locks, ACCOUNT, tx -> insert(tx, id).chain(() -> insert(tx, id))));
    }

    @Override
    public Mono<Void> plainTransfer(int id, Mono<Void> pause) {
        return onEventLoop(pool.withTransaction(tx -> insert(tx, id)
                .chain(() -> Uni.createFrom().completionStage(pause.toFuture()))
                .chain(() -> insert(tx, id))));
    }

    @Override
    public Mono<Void> autoCommitTransfer(int id) {
        return onEventLoop(pool.query(Bank.insertBoth(id)).execute().replaceWithVoid());
    }

    @Override
    public Map<String, Mono<Void>> otherTransactions() {
        Uni<Void> unlocked =
                pool.withTransaction(tx -> tx.query(UPDATE).execute().replaceWithVoid());
        return Map.of("a transaction without a lock", onEventLoop(unlocked));
    }

    private static Uni<Void> insert(SqlConnection connection, int id) {
        return connection.query(Bank.insert(id)).execute().replaceWithVoid();
    }

    private Mono<Void> onEventLoop(Uni<Void> call) {
        return Mono.create(sink -> context.runOnContext(
                started -> sink.onCancel(call.subscribe().with(sink::success, sink::error)::cancel)));
    }

    @Override
    public void close() {
        pool.closeAndForget();
    }
}
