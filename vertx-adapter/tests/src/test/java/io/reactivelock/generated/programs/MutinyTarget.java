package io.reactivelock.generated.programs;

import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.mutiny.FencedSessions;
import io.reactivelock.fencing.mutiny.MutinyFencingGuard;
import io.reactivelock.fencing.mutiny.SharedPool;
import io.reactivelock.generated.Database;
import io.reactivelock.generated.Patience;
import io.reactivelock.mutiny.MutinyLease;
import io.reactivelock.mutiny.MutinyLockClient;
import io.smallrye.mutiny.Uni;
import io.vertx.core.Vertx;
import io.vertx.core.impl.ContextInternal;
import io.vertx.mutiny.sqlclient.Pool;
import io.vertx.mutiny.sqlclient.SqlConnection;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.hibernate.reactive.mutiny.Mutiny;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** An application with the libraries of Quarkus 3. Each call has its own context, like a request. */
final class MutinyTarget implements Target {
    private final ContextInternal context;
    private final Pool pool;
    private final MutinyLockClient locks;
    private final MutinyFencingGuard guard;
    private Mutiny.@Nullable SessionFactory started;

    MutinyTarget(Database database, LockClient locks) {
        this.context = (ContextInternal) database.vertx().getOrCreateContext();
        this.pool = Pool.newInstance(database.vertxPool("SELECT 1"));
        this.locks = MutinyLockClient.create(locks);
        this.guard = MutinyFencingGuard.create(pool, Patience.OPTIONS);
    }

    @Override
    public Mono<Void> createSchema() {
        return Unis.toMono(guard.createSchema());
    }

    /** Starts Hibernate, which the control and its many instances do not need. */
    @Override
    public Map<String, EntryPoint> entryPoints() {
        Mutiny.SessionFactory factory = SharedPool.sessionFactory(context.owner(), pool.getDelegate());
        started = factory;
        FencedSessions sessions = FencedSessions.create(guard, factory);
        return Map.of(
                "write",
                (name, work) -> leased(name, lease -> guard.write(lease, tx -> run(work, tx))),
                "writeOnce",
                (name, work) ->
                        leased(name, lease -> guard.writeOnce(name, lease.token(), "once", tx -> run(work, tx))),
                "FencedSessions.write",
                (name, work) -> leased(
                        name,
                        lease -> sessions.write(
                                lease,
                                session -> Unis.of(work.apply(
                                        new HibernateStatements(factory, session, Vertx.currentContext()))))));
    }

    /** Locks the fence, as a check would. {@code Pool.withTransaction} would ignore a cancel, and keep that lock. */
    @Override
    public EntryPoint withoutHandle() {
        return (name, work) -> leased(
                name,
                lease -> pool.getConnection()
                        .chain(tx -> tx.begin()
                                .call(() -> tx.query("SELECT 1 FROM fencing_guard WHERE resource = '" + name
                                                + "' FOR UPDATE")
                                        .execute())
                                .call(() -> run(work, tx))
                                .chain(transaction -> transaction.commit())
                                .eventually(tx::close)));
    }

    private static Uni<Void> run(Function<Statements, Mono<Void>> work, SqlConnection connection) {
        return Unis.of(work.apply(new MutinyStatements(connection, Vertx.currentContext())));
    }

    private Mono<?> leased(String name, Function<MutinyLease, Uni<?>> call) {
        LockRequest request = LockRequest.of(name).leaseTime(Patience.LEASE).waitTime(Patience.LEASE);
        return Unis.toMono(Unis.on(context.duplicate(), guard.withLock(locks, request, call)));
    }

    @Override
    public Mono<Void> drain() {
        return Unis.toMono(pool.query("SELECT 1").execute().replaceWithVoid());
    }

    @Override
    public List<Style> styles() {
        return List.of(new MutinyStyle());
    }

    @Override
    public List<Form> forms() {
        return List.of(Form.values());
    }

    @Override
    public boolean canCancel() {
        return true;
    }

    @Override
    public void close() {
        if (started != null) {
            started.close();
        }
        pool.closeAndForget();
    }
}
