package io.reactivelock.sql.internal;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.function.Function;
import java.util.stream.Stream;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * The settings of each MySQL session that the library depends on. A session is asked at its first use, because a
 * driver cannot know them: under the default {@code autocommit = 0}, MySQL even reports auto-commit. Thread-safe.
 */
public final class MySqlSessions {
    /** Follows the statements for which {@link #toAutoCommit} has emitted true, on a connection of the application. */
    public static final String RESTORE = "SET autocommit = 0";

    /**
     * Asks whether a transaction is open, for which MySQL has no variable. The first statement then fails with
     * {@link #TRANSACTION_IN_PROGRESS}. Otherwise the second one undoes it.
     */
    public static final List<String> REQUIRE_NO_TRANSACTION =
            List.of("SET TRANSACTION ISOLATION LEVEL READ COMMITTED", "ROLLBACK AND NO CHAIN NO RELEASE");

    /** The number with which MySQL and MariaDB refuse to change a transaction that has begun. */
    public static final int TRANSACTION_IN_PROGRESS = 1568;

    /**
     * Stands in for a text that turns auto-commit on, in a transaction that has begun in that mode. On a bare session
     * that text changes nothing. The guard has turned the mode off, so the text would commit without a check.
     */
    public static final String NO_EFFECT = "DO 0";

    private static final String ASK = "SELECT CONCAT_WS(' ', @@session.autocommit + 0,"
            + " @@log_bin AND @@session.binlog_format = 'STATEMENT', " + MySqlAddress.SQL + ")";

    /** The last statement would commit an open transaction. */
    private static final List<String> TO_AUTO_COMMIT = Stream.concat(
                    REQUIRE_NO_TRANSACTION.stream(), Stream.of("SET autocommit = 1"))
            .toList();

    private static final Map<Object, Settings> KNOWN = Collections.synchronizedMap(new WeakHashMap<>());

    private record Settings(boolean isAutoCommit, MySqlAddress address) {}

    /** The error for a session whose statements would stop a replica. */
    public static final class StatementLogException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private StatementLogException() {
            super("binlog_format is STATEMENT, but must be ROW or MIXED");
        }
    }

    private MySqlSessions() {}

    /** Tells whether a session has been asked, and was in auto-commit then. */
    public static boolean isKnownToAutoCommit(Object session) {
        Settings known = KNOWN.get(session);
        return known != null && known.isAutoCommit();
    }

    /**
     * Asks a session unless it is known.
     *
     * @param session an object that stays the same for each borrower of the connection
     * @param send sends a statement, and emits the texts in its first column
     */
    public static Mono<?> meet(Object session, Function<String, Mono<List<String>>> send) {
        return KNOWN.containsKey(session) ? Mono.empty() : ask(session, send);
    }

    /**
     * Turns auto-commit on, and emits whether it was off. Fails with {@link #TRANSACTION_IN_PROGRESS} if a transaction is open.
     *
     * @param isReportedOff whether the driver sees no auto-commit, or an open transaction
     */
    public static Mono<Boolean> toAutoCommit(
            Object session, boolean isReportedOff, Function<String, Mono<List<String>>> send) {
        Mono<Boolean> isOff = isReportedOff
                ? meet(session, send).thenReturn(true)
                : ask(session, send).map(settings -> !settings.isAutoCommit());
        return isOff.delayUntil(off -> off ? Flux.fromIterable(TO_AUTO_COMMIT).concatMap(send) : Mono.empty());
    }

    private static Mono<Settings> ask(Object session, Function<String, Mono<List<String>>> send) {
        return send.apply(ASK).map(texts -> {
            String[] parts = texts.get(0).split(" ", 3);
            if (parts[1].equals("1")) {
                throw new StatementLogException();
            }
            Settings settings = new Settings(parts[0].equals("1"), MySqlAddress.parse(parts[2]));
            KNOWN.put(session, settings);
            return settings;
        });
    }

    /**
     * Returns the address of a session, unless a proxy stands between that may give the session to another client.
     *
     * @param handshakeSessionId the session id in the greeting of the connection
     */
    public static Optional<MySqlAddress> directAddress(Object session, long handshakeSessionId) {
        return firstAddress(session).filter(address -> address.session() == handshakeSessionId);
    }

    /** Returns the address that a session had at its first use. A proxy may have given it to another client since. */
    public static Optional<MySqlAddress> firstAddress(Object session) {
        return Optional.ofNullable(KNOWN.get(session)).map(Settings::address);
    }
}
