package io.reactivelock.pgguard;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.postgresql.RowFence;
import io.vertx.core.Future;
import io.vertx.sqlclient.SqlConnection;
import io.vertx.sqlclient.Tuple;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** The calls of {@link VertxFencingGuard} in one kind of database. Its methods describe them. */
interface GuardedDatabase {
    Future<Void> createSchema();

    Future<Void> verifySchema();

    Future<Void> enforce(String table, String resource);

    Future<Void> lift(String table);

    Future<Void> advance(String resource, FencingToken token);

    Future<Void> advance(Map<String, FencingToken> tokens);

    Future<Boolean> fenceOff(String resource, long upTo);

    Future<Optional<FencingToken>> highestToken(String resource);

    Future<Void> check(SqlConnection connection, String resource, FencingToken token);

    Future<Void> check(SqlConnection connection, Map<String, FencingToken> tokens);

    <T> Future<T> write(String resource, FencingToken token, Function<? super SqlConnection, ? extends Future<T>> work);

    <T> Future<Optional<T>> writeOnce(
            String resource,
            FencingToken token,
            String operation,
            Function<? super SqlConnection, ? extends Future<T>> work);

    Future<Long> update(String resource, FencingToken token, String sql, Tuple parameters);

    Future<Void> fenceRows(RowFence rows);

    Future<Void> advance(RowFence rows, String key, FencingToken token);

    Future<Long> update(RowFence rows, String key, FencingToken token, String sql, Tuple parameters);
}
