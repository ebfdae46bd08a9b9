package io.reactivelock.generated.programs;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.Result;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.fencing.r2dbc.tools.Once;
import io.reactivelock.fencing.r2dbc.tools.RowLock;
import io.reactivelock.fencing.r2dbc.tools.TransactionLock;
import io.reactivelock.fencing.r2dbc.tools.Versioned;
import io.reactivelock.fencing.r2dbc.tools.VersionedWrite;
import io.reactivelock.generated.Database;
import io.reactivelock.generated.Patience;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Function;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

final class R2dbcTarget implements Target {
    private final ConnectionPool pool;
    private final LockClient locks;
    private final R2dbcFencingGuard guard;
    private final TransactionLock names;
    private final String lockSlot;
    private final String raiseSlot;

    R2dbcTarget(Database database, LockClient locks, int slot) {
        this.pool = database.r2dbcPool("SELECT 1");
        this.locks = locks;
        this.guard = R2dbcFencingGuard.create(pool, Patience.OPTIONS);
        this.names = TransactionLock.create(pool, Patience.OPTIONS);
        this.lockSlot = "SELECT version FROM slot WHERE id = " + slot + " FOR UPDATE";
        this.raiseSlot = "UPDATE slot SET version = version + 1 WHERE id = " + slot;
    }

    @Override
    public Mono<Void> createSchema() {
        return guard.createSchema().then(names.createSchema());
    }

    @Override
    public Map<String, EntryPoint> entryPoints() {
        Once once = Once.create(pool, "consumer", Patience.OPTIONS);
        RowLock rows = RowLock.create(pool, Patience.OPTIONS);
        VersionedWrite versions = VersionedWrite.create(pool, Patience.OPTIONS);
        return Map.of(
                "write", of((name, work) -> leased(name, guard.write(work))),
                "writeOnce", of((name, work) -> leased(name, guard.writeOnce("operation", work))),
                // the first lease creates the fence, so that the transaction can advance it
                "lockAndWrite",
                        of((name, work) ->
                                leased(name, Mono.empty()).then(guard.lockAndWrite(locks, request(name), work))),
                "Once.run", of(once::run),
                "Once.remember",
                        of((name, work) ->
                                once.remember(name, tx -> work.apply(tx).thenReturn("result"))),
                "RowLock",
                        of((name, work) ->
                                rows.withRows(lockSlot, bind -> bind, row -> 1, (tx, all) -> work.apply(tx))),
                "VersionedWrite.read",
                        of((name, work) -> versions.write(
                                tx -> read(tx).delayUntil(row -> work.apply(tx)),
                                value -> value,
                                (tx, row) -> raise(tx))),
                "VersionedWrite.write",
                        of((name, work) -> versions.write(
                                this::read,
                                value -> value,
                                (tx, row) -> raise(tx).delayUntil(count -> work.apply(tx)))),
                "TransactionLock", of(names::withLock));
    }

    @Override
    public EntryPoint withoutHandle() {
        return of((name, work) -> leased(
                name,
                Mono.usingWhen(
                        pool.create(),
                        tx -> Mono.from(tx.beginTransaction())
                                .then(Mono.defer(() -> guard.check(tx)))
                                .then(Mono.defer(() -> work.apply(tx)))
                                .then(Mono.defer(() -> Mono.from(tx.commitTransaction()))),
                        Connection::close)));
    }

    private static EntryPoint of(BiFunction<String, Function<Connection, Mono<Void>>, Mono<?>> method) {
        return (name, work) -> method.apply(name, tx -> work.apply(new R2dbcStatements(tx)));
    }

    private <T> Mono<T> leased(String name, Mono<T> call) {
        return guard.withLock(locks, request(name), lease -> call);
    }

    private static LockRequest request(String name) {
        return LockRequest.of(name).leaseTime(Patience.LEASE);
    }

    /** Locks the row, so that the next holder's read waits for this transaction. */
    private Mono<Versioned<String>> read(Connection tx) {
        return Flux.from(tx.createStatement(lockSlot).execute())
                .concatMap(result -> result.map(row -> new Versioned<>(row.get(0, Long.class), "value")))
                .single();
    }

    private Mono<Long> raise(Connection tx) {
        return Flux.from(tx.createStatement(raiseSlot).execute())
                .concatMap(Result::getRowsUpdated)
                .single();
    }

    @Override
    public Mono<Void> drain() {
        return Mono.usingWhen(pool.create(), idle -> new R2dbcStatements(idle).text("SELECT 1"), Connection::close);
    }

    @Override
    public List<Style> styles() {
        return List.of(new ReactorStyle(), new ReactorStyle(), new CoroutineStyle());
    }

    @Override
    public List<Form> forms() {
        return List.of(Form.TEXT, Form.BOUND, Form.BATCH, Form.BINDINGS, Form.CURSOR);
    }

    @Override
    public boolean canCancel() {
        return true;
    }

    @Override
    public void close() {
        pool.disposeLater().subscribe();
    }
}
