package io.reactivelock.fencing.internal.session;

import java.util.List;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

/**
 * Adapts one connection of a driver, so that the guard can send SQL without knowing that driver. R2DBC, JDBC and Vert.x
 * each implement it. The connection is one that the guard has borrowed or opened, or a caller's, which the caller
 * closes. A session knows nothing of fences, tokens or retries. The guard calls it from any thread, mostly through
 * {@code MonitoredSession}.
 *
 * @param <C> the driver's type of a connection
 */
public interface SqlSession<C> extends PhysicalConnection {
    /** A driver's knowledge of the server's transaction. */
    enum State {
        /** A transaction is open, or the next statement would open one. */
        OPEN,
        AUTO_COMMIT,
        /** The driver does not expose the state, as with JDBC on MySQL. */
        UNKNOWN
    }

    /** The kinds of SQL with parameters that a driver can send without an additional round trip. */
    enum Binding {
        /** None, because the driver waits for the server's description of each statement with parameters. */
        NONE,
        /** A single statement. The driver may hold the next one back until the reply. */
        STATEMENT,
        /** Also a SQL string with several statements. */
        SCRIPT
    }

    /**
     * Sends a statement, and emits its whole reply. Statements leave in the order of their subscriptions, in one round
     * trip if the driver pipelines. A cancel must not leave the reply to another reader, and a subscriber's
     * {@code onErrorContinue} must not reach the driver. (G11)
     */
    Mono<Reply> send(Sql statement);

    /**
     * Returns a request that a timer can repeat during the current transaction. It must not reach the connection's next
     * user. The default completes empty if the session is known to be in auto-commit, and cannot tell a later
     * transaction from the current one. (G7)
     */
    default Mono<Reply> whileInTransaction(Sql statement) {
        return Mono.defer(() -> state() == State.AUTO_COMMIT ? Mono.empty() : send(statement));
    }

    /**
     * Sends statements without parameters until one fails, and emits the last reply. Vert.x sends them as one SQL
     * string, with one reply.
     */
    default Mono<Reply> sendAll(List<String> statements) {
        return Flux.fromIterable(statements).concatMap(sql -> send(Sql.of(sql))).last();
    }

    /** Returns which SQL this driver can send with parameters on PostgreSQL, without an additional round trip. */
    Binding binding();

    /** Returns the database's address within a routing pool: empty if the pool has only one, or null if it is unknown. */
    default @Nullable String address() {
        return "";
    }

    C connection();

    /** Returns the state after the last reply, without a round trip. */
    State state();

    /**
     * Returns whether the driver is known never to switch sessions, as a multi-host driver does after a failure or for
     * a read. It says nothing about a database proxy, and sends nothing.
     */
    default boolean keepsSession() {
        return false;
    }

    /** Returns whether the connection is still open. Only JDBC may send a ping for that, after an idle period. */
    Mono<Boolean> isConnected();

    /**
     * Returns whether the session is gone, after an error that the dialect takes for the loss of its connection. The
     * default trusts that error, and emits true.
     */
    default Mono<Boolean> hasEnded() {
        return Mono.just(true);
    }

    /**
     * Returns the handle for a user's work, which is a proxy of the connection or provides one. Each of its requests
     * must pass the barrier.
     */
    C handle(RequestBarrier barrier);

    /** Sends the cancel request of the wire protocol, if there is one. It must hit no statement of a later borrower. */
    Mono<Void> interrupt();

    /**
     * Opens a second session while this one is busy or lost. R2DBC bypasses the pool if it can. JDBC and Vert.x discard
     * this connection first, and then borrow from the pool.
     */
    Mono<SqlSession<C>> openSecondSession();

    /**
     * Returns the connection to its pool, or evicts it if it is unusable, and runs the callback. Vert.x does not wait
     * for an eviction before that.
     */
    void close(boolean isUnusable, Context context, Runnable then);
}
