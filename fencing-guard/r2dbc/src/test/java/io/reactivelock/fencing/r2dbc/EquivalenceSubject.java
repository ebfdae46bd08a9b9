package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.PATIENCE;

import io.reactivelock.FencingToken;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.testservers.TcpProxy;
import java.util.Map;
import java.util.function.Function;
import reactor.core.publisher.Mono;

/**
 * A guard and a database of its own, for {@link EquivalenceContract}. Unlike a {@link GuardSubject}, it needs no R2DBC
 * driver, whose Netty version the Mutiny client cannot use.
 */
public interface EquivalenceSubject {
    /** The connection that the work receives. */
    @FunctionalInterface
    interface Transaction {
        Mono<Void> run(String sql);
    }

    /** Returns a guard with other options on the same pool. */
    EquivalenceSubject with(FencingGuardOptions options);

    /** Starts a proxy that leads to the database. */
    TcpProxy newProxy();

    /** Returns a guard with one connection through the proxy. The caller closes it. */
    EquivalenceSubject behind(TcpProxy proxy);

    Mono<Void> withLock(LockClient locks, LockRequest request, Function<FencingToken, Mono<Void>> work);

    Mono<Void> write(String resource, FencingToken token, Function<Transaction, Mono<Void>> work);

    Mono<Void> lockAndWrite(LockClient locks, LockRequest request, Function<Transaction, Mono<Void>> work);

    Mono<Void> advance(String resource, FencingToken token);

    Mono<Boolean> fenceOff(String resource, long upTo);

    /** Returns whether a write also checks the leases of the enclosing calls. */
    boolean checksOuterLeases();

    boolean isPostgres();

    void execute(String sql);

    long number(String query);

    void close();

    /** Opens a subject on a database that no other test uses. */
    static <D extends GuardDatabase> EquivalenceSubject of(D database, GuardSubject.Driver<D> driver) {
        return new Adapter<>(database, driver, driver.open(database, database.host(), database.port(), 4, Map.of()));
    }

    /** Adapts the subject of the other contracts. */
    record Adapter<D extends GuardDatabase>(D database, GuardSubject.Driver<D> driver, GuardSubject guard)
            implements EquivalenceSubject {
        @Override
        public EquivalenceSubject with(FencingGuardOptions options) {
            return new Adapter<>(database, driver, guard.with(options));
        }

        @Override
        public TcpProxy newProxy() {
            return TcpProxy.to(database.host(), database.port());
        }

        @Override
        public EquivalenceSubject behind(TcpProxy proxy) {
            return new Adapter<>(database, driver, driver.open(database, proxy.host(), proxy.port(), 1, Map.of()));
        }

        @Override
        public Mono<Void> withLock(LockClient locks, LockRequest request, Function<FencingToken, Mono<Void>> work) {
            return guard.withLock(locks, request, work);
        }

        @Override
        public Mono<Void> write(String resource, FencingToken token, Function<Transaction, Mono<Void>> work) {
            return guard.write(resource, token, session -> work.apply(session::run));
        }

        @Override
        public Mono<Void> lockAndWrite(LockClient locks, LockRequest request, Function<Transaction, Mono<Void>> work) {
            return guard.lockAndWrite(locks, request, session -> work.apply(session::run));
        }

        @Override
        public Mono<Void> advance(String resource, FencingToken token) {
            return guard.advance(resource, token);
        }

        @Override
        public Mono<Boolean> fenceOff(String resource, long upTo) {
            return guard.fenceOff(resource, upTo);
        }

        @Override
        public boolean checksOuterLeases() {
            return false;
        }

        @Override
        public boolean isPostgres() {
            return database instanceof Database;
        }

        @Override
        public void execute(String sql) {
            database.execute(sql);
        }

        @Override
        public long number(String query) {
            return database.number(query);
        }

        @Override
        public void close() {
            guard.close().block(PATIENCE);
        }
    }
}
