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
 * Queries and caches the auto-commit mode and the {@link MySqlAddress} of each MySQL or MariaDB session, and turns
 * auto-commit on for the statements of the lock backend and the guard. Thread-safe.
 *
 * <p>Each session is queried on first use, because the driver's view is unreliable: MySQL reports auto-commit to a new
 * connection even if the server's default is {@code autocommit = 0}. A {@code session} parameter is the weak key of the
 * process-wide cache. It must be the same object for all borrowers of a physical connection.
 */
public final class MySqlSessions {
    /** Turns auto-commit off again. Send it before releasing a connection that {@link #toAutoCommit} has changed. */
    public static final String RESTORE = "SET autocommit = 0";

    /**
     * Statements that detect an open transaction, for which MySQL has no variable. Inside a transaction, the first one
     * fails with {@link #TRANSACTION_IN_PROGRESS}. Otherwise the second one undoes the first.
     */
    public static final List<String> REQUIRE_NO_TRANSACTION =
            List.of("SET TRANSACTION ISOLATION LEVEL READ COMMITTED", "ROLLBACK AND NO CHAIN NO RELEASE");

    /** The error number for {@code SET TRANSACTION} inside an open transaction. */
    public static final int TRANSACTION_IN_PROGRESS = 1568;

    /**
     * Replaces the application's {@code SET autocommit = 1} in a transaction that began in auto-commit mode. Without
     * the guard, that statement changes nothing. The guard has turned auto-commit off, so it would commit without the
     * commit check.
     */
    public static final String NO_EFFECT = "DO 0";

    /** Selects the auto-commit mode, whether the binary log is statement-based, and the address. */
    private static final String SETTINGS_QUERY = "SELECT CONCAT_WS(' ', @@session.autocommit + 0,"
            + " @@log_bin AND @@session.binlog_format = 'STATEMENT', " + MySqlAddress.SQL + ")";

    /** Checks for an open transaction first, because {@code SET autocommit = 1} would commit it. */
    private static final List<String> TO_AUTO_COMMIT = Stream.concat(
                    REQUIRE_NO_TRANSACTION.stream(), Stream.of("SET autocommit = 1"))
            .toList();

    private static final Map<Object, Settings> CACHE = Collections.synchronizedMap(new WeakHashMap<>());

    private record Settings(boolean isAutoCommit, MySqlAddress address) {}

    /** Rejects statement-based binary logging, under which the library's statements would stop a replica. */
    public static final class StatementLogException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private StatementLogException() {
            super("binlog_format is STATEMENT, but must be ROW or MIXED");
        }
    }

    private MySqlSessions() {}

    /** Returns whether the session was in auto-commit mode when it was last queried, or false if nothing is cached. */
    public static boolean isKnownToAutoCommit(Object session) {
        Settings cached = CACHE.get(session);
        return cached != null && cached.isAutoCommit();
    }

    /**
     * Queries the session's settings unless they are cached. Fails with a {@link StatementLogException} if the query
     * finds the binary log enabled with {@code binlog_format = STATEMENT}.
     *
     * @param send runs a statement on the session, and emits the first column of its rows
     */
    public static Mono<?> loadSettings(Object session, Function<String, Mono<List<String>>> send) {
        return CACHE.containsKey(session) ? Mono.empty() : querySettings(session, send);
    }

    /**
     * Turns auto-commit on, and emits whether it was off. Fails with {@link #TRANSACTION_IN_PROGRESS} if it has to
     * change the mode while a transaction is open. It may query the settings first, and so can also fail like
     * {@link #loadSettings}. The cache keeps the mode from before the change.
     *
     * @param isReportedOff whether the driver sees no auto-commit, or an open transaction
     */
    public static Mono<Boolean> toAutoCommit(
            Object session, boolean isReportedOff, Function<String, Mono<List<String>>> send) {
        Mono<Boolean> isOff = isReportedOff
                ? loadSettings(session, send).thenReturn(true)
                : querySettings(session, send).map(settings -> !settings.isAutoCommit());
        return isOff.delayUntil(off -> off ? Flux.fromIterable(TO_AUTO_COMMIT).concatMap(send) : Mono.empty());
    }

    private static Mono<Settings> querySettings(Object session, Function<String, Mono<List<String>>> send) {
        return send.apply(SETTINGS_QUERY).map(rows -> {
            String[] parts = rows.get(0).split(" ", 3);
            if (parts[1].equals("1")) {
                throw new StatementLogException();
            }
            Settings settings = new Settings(parts[0].equals("1"), MySqlAddress.parse(parts[2]));
            CACHE.put(session, settings);
            return settings;
        });
    }

    /**
     * Returns the cached address if the client is connected directly. A different id in the handshake reveals a proxy,
     * which may have given the session to another client.
     *
     * @param handshakeSessionId the session id that the driver received when it connected
     */
    public static Optional<MySqlAddress> directAddress(Object session, long handshakeSessionId) {
        return firstAddress(session).filter(address -> address.session() == handshakeSessionId);
    }

    /**
     * Returns the address from the latest settings query, or empty if none is cached. A proxy may since have given that
     * session to another client.
     */
    public static Optional<MySqlAddress> firstAddress(Object session) {
        return Optional.ofNullable(CACHE.get(session)).map(Settings::address);
    }
}
