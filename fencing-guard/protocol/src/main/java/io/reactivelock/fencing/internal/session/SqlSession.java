package io.reactivelock.fencing.internal.session;

import java.util.List;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

/**
 * One connection of a driver. A session knows no fence, token or retry.
 *
 * @param <C> the driver's type of a connection
 */
public interface SqlSession<C> extends PhysicalConnection {
    /** A driver's knowledge of the server's transaction. */
    enum State {
        /** A transaction is open, or the next statement would open one. */
        OPEN,
        AUTO_COMMIT,
        UNKNOWN
    }

    /** The texts that a driver can send prepared, in the round trip of the statements before them. */
    enum Binding {
        /** None, because the driver waits for the server's description of each statement with parameters. */
        NONE,
        /** A single statement. The driver may hold the next one back until the reply. */
        STATEMENT,
        /** Also a text of several statements. */
        SCRIPT
    }

    /**
     * Sends a statement, and emits its whole reply. Statements leave in the order of their subscriptions, in one round
     * trip if the driver pipelines. A cancel must not leave the reply to another reader, and a subscriber's
     * {@code onErrorContinue} must not reach the driver. (G11)
     */
    Mono<Reply> send(Sql statement);

    /**
     * Returns a request that a timer can repeat during the current transaction. It completes empty after that
     * transaction, and must not reach the connection's next user. (G7)
     */
    default Mono<Reply> whileInTransaction(Sql statement) {
        return Mono.defer(() -> state() == State.AUTO_COMMIT ? Mono.empty() : send(statement));
    }

    /** Sends statements without parameters until one fails, and emits the last reply. */
    Mono<Reply> sendAll(List<String> statements);

    /** Returns the texts whose parameters cost this driver no further round trip on PostgreSQL. */
    Binding binding();

    C connection();

    /** Returns the state after the last reply, without a round trip. */
    State state();

    /**
     * Tells whether the driver is known never to go on in another session, as a driver with several hosts does after a
     * failure or for a read. It says nothing about a proxy, and sends nothing.
     */
    default boolean keepsSession() {
        return false;
    }

    /** Tells whether the connection is still open, without a round trip. */
    Mono<Boolean> isConnected();

    /** Tells whether the session is gone, after an error that the dialect takes for the loss of its connection. */
    default Mono<Boolean> hasEnded() {
        return Mono.just(true);
    }

    /** Returns the connection for a user's work. Each of its requests must pass the gate. */
    C handle(RequestBarrier barrier);

    /** Sends the cancel request of the wire protocol, if there is one. It must hit no statement of a later borrower. */
    Mono<Void> interrupt();

    /** Opens a second session without waiting for this one, which the protocol has given up. */
    Mono<SqlSession<C>> openSecondSession();

    /** Returns the connection to its pool, or ends it for good, and then runs the callback. */
    void close(boolean isUnusable, Context context, Runnable then);
}
