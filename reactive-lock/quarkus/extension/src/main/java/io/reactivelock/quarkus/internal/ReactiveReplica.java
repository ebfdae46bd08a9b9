package io.reactivelock.quarkus.internal;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.internal.fence.ReplicaWait;
import io.reactivelock.sql.internal.GuardProbe;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.SqlConnection;
import java.util.Map;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Borrows a holder's connection from a reactive pool other than the guard's, which may lead to a replica. */
final class ReactiveReplica {
    private final Pool pool;
    private final ReplicaWait wait;
    private volatile boolean isWritable;

    /** The wait advances no fence, because a guarded transaction begins only after its advance. */
    ReactiveReplica(String name, Pool pool, FencingGuardOptions options) {
        this.pool = pool;
        this.wait = new ReplicaWait(name, Flux.empty(), options);
    }

    /** Returns false once the pool is known not to lead to a replica that the guard can check. */
    boolean mayLag() {
        return !isWritable;
    }

    /** Completes on the caller's context, with a connection that shows the tokens if it leads to a replica. */
    Future<SqlConnection> connect(Map<String, FencingToken> tokens) {
        return pool.getConnection()
                .compose(connection -> isWritable
                        ? Future.succeededFuture(connection)
                        : Future.fromCompletionStage(
                                        awaitTokens(connection, tokens)
                                                .thenReturn(connection)
                                                .toFuture(),
                                        Vertx.currentContext())
                                .onFailure(_ -> connection.close()));
    }

    private Mono<Void> awaitTokens(SqlConnection connection, Map<String, FencingToken> tokens) {
        String product = connection.databaseMetadata().productName();
        String probe = GuardProbe.query(product);
        if (probe == null) {
            isWritable = true;
            return Mono.empty();
        }
        return query(connection, probe)
                .timeout(wait.options().replyTimeout())
                .map(reply -> GuardProbe.parse(reply, false))
                .doOnNext(found -> isWritable = found.readOnly() == GuardProbe.ReadOnly.NO)
                .filter(GuardProbe.Result::mayLag)
                .flatMap(found -> wait.until(
                        tokens,
                        found.canReadFences(),
                        lock -> query(connection, GuardProbe.tokenQuery(product, lock))));
    }

    static Mono<String> query(SqlConnection connection, String sql) {
        return Mono.fromCompletionStage(() -> connection.query(sql).execute().toCompletionStage())
                .map(rows -> String.valueOf(rows.iterator().next().getValue(0)));
    }
}
