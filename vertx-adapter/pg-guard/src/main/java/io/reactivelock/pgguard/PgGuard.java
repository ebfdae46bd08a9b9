package io.reactivelock.pgguard;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.GuardObservation;
import io.reactivelock.fencing.postgresql.FenceCall;
import io.reactivelock.fencing.postgresql.OperatorCalls;
import io.reactivelock.fencing.postgresql.PostgresFence;
import io.reactivelock.fencing.postgresql.RowFence;
import io.vertx.core.Future;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.SqlConnection;
import io.vertx.sqlclient.Tuple;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** The guard that sends the calls of {@link PostgresFence}. */
final class PgGuard implements GuardedDatabase {
    private final PostgresFence fence;
    private final GuardObservation observation;
    private final VertxHolders leases;
    private final PgCalls calls;

    PgGuard(Pool pool, FencingGuardOptions options, VertxHolders leases) {
        this.fence = PostgresFence.create(options);
        this.observation = GuardObservation.of(options);
        this.leases = leases;
        this.calls = new PgCalls(pool, options, observation);
    }

    @Override
    public Future<Void> createSchema() {
        FenceCall call = fence.createSchema();
        return calls.own(call, connection -> connection.query(call.sql()).execute());
    }

    @Override
    public Future<Void> verifySchema() {
        return calls.ask(fence.verifySchema());
    }

    @Override
    public Future<Void> enforce(String table, String resource) {
        return calls.own(fence.enforce(table, resource));
    }

    @Override
    public Future<Void> lift(String table) {
        return calls.own(fence.lift(table));
    }

    @Override
    public Future<Void> advance(String resource, FencingToken token) {
        long since = observation.moment();
        return calls.ownOfFence(fence.advance(resource, token))
                .onSuccess(done -> observation.advanced(resource, token, since));
    }

    @Override
    public Future<Void> advance(Map<String, FencingToken> tokens) {
        return calls.advance(fence.advance(tokens));
    }

    @Override
    public Future<Boolean> fenceOff(String resource, long upTo) {
        return calls.fenceOff(resource, upTo);
    }

    @Override
    public Future<Optional<FencingToken>> highestToken(String resource) {
        return calls.askText(OperatorCalls.highestToken(resource)).map(OperatorCalls::token);
    }

    @Override
    public Future<Void> check(SqlConnection connection, String resource, FencingToken token) {
        FenceCall check = fence.check(resource, token);
        return calls.check(connection, leases.holderOf(List.of(token)), check);
    }

    @Override
    public Future<Void> check(SqlConnection connection, Map<String, FencingToken> tokens) {
        FenceCall check = fence.check(tokens);
        return calls.check(connection, leases.holderOf(tokens.values()), check);
    }

    @Override
    public <T> Future<T> write(
            String resource, FencingToken token, Function<? super SqlConnection, ? extends Future<T>> work) {
        FenceCall check = fence.check(resource, token);
        return calls.inTransaction(
                fence.write(resource, token), leases.holderOf(List.of(token)), check, checked -> work);
    }

    @Override
    public <T> Future<Optional<T>> writeOnce(
            String resource,
            FencingToken token,
            String operation,
            Function<? super SqlConnection, ? extends Future<T>> work) {
        FenceCall check = fence.checkOnce(resource, token, operation);
        return calls.<T>inTransaction(
                        check.what(),
                        leases.holderOf(List.of(token)),
                        check,
                        checked ->
                                checked.iterator().next().getBoolean(0) ? work : connection -> Future.succeededFuture())
                .map(Optional::ofNullable);
    }

    @Override
    public Future<Long> update(String resource, FencingToken token, String sql, Tuple parameters) {
        return calls.written(sql, parameters, fence.update(resource, token, sql), () -> fence.confirm(resource, token));
    }

    @Override
    public Future<Void> fenceRows(RowFence rows) {
        return calls.own(fence.fenceRows(rows));
    }

    @Override
    public Future<Void> advance(RowFence rows, String key, FencingToken token) {
        long since = observation.moment();
        return calls.own(fence.advance(rows, key, token))
                .onSuccess(done -> observation.advanced(rows.prefix() + key, token, since));
    }

    @Override
    public Future<Long> update(RowFence rows, String key, FencingToken token, String sql, Tuple parameters) {
        return calls.written(
                sql, parameters, fence.update(rows, key, token, sql), () -> fence.confirm(rows, key, token));
    }
}
