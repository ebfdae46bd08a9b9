package io.reactivelock.fencing.r2dbc;

import io.reactivelock.FencingToken;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardOptions;
import java.time.Duration;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import reactor.core.publisher.Mono;

/** A guard and its connections, behind one interface for all drivers. */
public interface GuardSubject {
    /** Returns a guard with other options on the same connections. */
    GuardSubject with(FencingGuardOptions options);

    Mono<Void> createSchema();

    Mono<Void> verifySchema();

    Mono<Void> advance(String resource, FencingToken token);

    Mono<Void> advance(Map<String, FencingToken> tokens);

    Mono<Boolean> fenceOff(String resource, long upTo);

    Mono<FencingToken> highestToken(String resource);

    Mono<Void> check(GuardSession session, String resource, FencingToken token);

    Mono<Void> check(GuardSession session, Map<String, FencingToken> tokens);

    <T> Mono<T> write(String resource, FencingToken token, Function<GuardSession, Mono<T>> work);

    <T> Mono<T> writeOnce(String resource, FencingToken token, String operation, Function<GuardSession, Mono<T>> work);

    Mono<Void> enforce(String table, String expression);

    Mono<Void> lift(String table);

    Mono<Long> deleteOldFences(Duration age);

    /** Tells whether cancelling {@link #deleteOldFences} reaches the guard, which it does not through a future. */
    default boolean canCancelCleanup() {
        return true;
    }

    Mono<Long> update(String resource, FencingToken token, String sql, Object... parameters);

    /** Acquires the lock, advances the fence, and runs the work with the lease's token. */
    <T> Mono<T> withLock(LockClient locks, LockRequest request, Function<FencingToken, Mono<T>> work);

    /** Tells whether the driver's guard has the combined call. */
    default boolean hasLockAndWrite() {
        return false;
    }

    /** Falls back to the two calls, for a driver without the combined call. */
    default <T> Mono<T> lockAndWrite(LockClient locks, LockRequest request, Function<GuardSession, Mono<T>> work) {
        return withLock(locks, request, token -> write(request.name(), token, work));
    }

    /** Returns the operation ids of a consumer, with the same connections and options. */
    OnceSubject once(String consumer);

    /**
     * Returns the exception that the driver's method throws. Fails if the method returns, even with a failed result.
     */
    Throwable thrownBy(Supplier<?> call);

    /** Opens a connection outside the pool, in auto-commit mode. */
    GuardSession connect();

    /** Borrows a connection from the pool. The test must return it. */
    Mono<GuardSession> borrow();

    /** Returns the number of connections that are neither idle nor closed. */
    int borrowed();

    /** Returns the SQLSTATE of a driver's error, or an empty string if it has none. */
    String sqlState(Throwable error);

    /** Closes the connections. */
    Mono<Void> close();

    /** Opens a guard and its connections to a test database. */
    @FunctionalInterface
    interface Driver<D extends GuardDatabase> {
        GuardSubject open(D database, String host, int port, int connections, Map<String, String> settings);
    }
}
