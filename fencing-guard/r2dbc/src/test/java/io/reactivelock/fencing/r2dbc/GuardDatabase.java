package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.polling;

import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.testservers.ReplyDelay;
import java.time.Duration;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import reactor.core.publisher.Mono;

/**
 * A database with the guard's schema, and the SQL that differs between servers. Tests write to the tables {@code balance}
 * and {@code log}.
 */
public interface GuardDatabase {
    /** The setting for the isolation level of a session. */
    String ISOLATION = "default_transaction_isolation";

    String host();

    int port();

    /** Returns R2DBC connections with these session variables. */
    ConnectionFactory sessions(String host, int port, Map<String, String> settings);

    /** Returns a new database without tables on the same server. */
    GuardDatabase empty();

    /** Returns a new database with the guard's schema and the tables of the tests, on the same server. */
    GuardDatabase another();

    /** Tells whether the tests of a contract share this database, in contrast to one that a test has created. */
    boolean isShared();

    /** Returns the same database for a user with the right to create triggers. */
    GuardDatabase owner();

    void execute(String sql);

    long number(String sql);

    /** Replaces the markers $1, $2 and so on, which must occur once each and in order. */
    String sql(String text);

    String quoted(String identifier);

    String textType();

    String sessionId();

    String sleep(double seconds);

    String daysAgo(int days);

    String uniqueViolation();

    /** Returns the length of the guard's request to commit, with its header. */
    int commitBytes();

    Mono<Void> begin(GuardSession session, String isolation);

    /** Lets enforced tables see the checks of a caller's transaction. */
    Mono<Void> admit(GuardSession session);

    void kill(long session);

    void awaitEnded(long session);

    /** Counts the sessions that wait for a lock. Only PostgreSQL shows the call that waits. */
    long blocked(String statement);

    default void awaitBlocked(String statement, long sessions) {
        until(sessions + " blocked sessions", () -> blocked(statement) == sessions);
    }

    void awaitSleeping(long sessions);

    /** Waits until no other session runs a statement. */
    void awaitNoStatement();

    long openTransactions();

    /** Waits until no transaction is open and no statement runs. */
    void awaitIdle();

    default void await(String sql, long expected) {
        until(expected + " from " + sql, () -> number(sql) == expected);
    }

    /** Asks on the caller's thread until a fact holds. Tests that run side by side ask less often. */
    static void until(String fact, BooleanSupplier holds) {
        Duration interval = Duration.ofMillis(ReplyDelay.isSet() ? 250 : 5);
        polling().alias(fact).pollInterval(interval).until(holds::getAsBoolean);
    }

    /** Returns the committed fence of a resource, or 0 if it has none. */
    default long highest(String resource) {
        return number("SELECT coalesce(max(token), 0) FROM fencing_guard WHERE resource = '" + resource + "'");
    }

    /**
     * Returns the places to cut a commit: each byte of its header and its end, and every eighth byte between. Each cut
     * costs a new connection, so delayed tests cut only after the first byte and after the last.
     */
    default int[] commitCuts() {
        int length = commitBytes();
        if (ReplyDelay.isSet()) {
            return new int[] {1, length};
        }
        return IntStream.rangeClosed(1, length)
                .filter(bytes -> bytes <= 8 || bytes > length - 12 || bytes % 8 == 0)
                .toArray();
    }
}
