package io.reactivelock.mysql;

import static io.reactivelock.mysql.MySqlValues.number;
import static io.reactivelock.sql.internal.BackendCall.NO_LOCK;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.Readable;
import io.reactivelock.Holder;
import io.reactivelock.spi.WaitSignal;
import io.reactivelock.sql.internal.MySqlFailure;
import io.reactivelock.sql.internal.SqlValues;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** The statements of the {@link Doorbell}. */
final class DoorbellCalls {
    /** The time between two looks for signals that come without a ring: well below the default claim time. */
    static final Duration PAUSE = Duration.ofMillis(250);

    private static final int LOOKS = 3;

    /** The longest sleep of one call: too short for a slow query log. */
    static final Duration SLEEP = PAUSE.multipliedBy(LOOKS);

    /** At a higher level, the look of a DO would lock the gap into which a sender inserts. */
    private static final String LEVEL = "SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED";

    /** A proxy pins the session when it sees GET_LOCK, which it cannot see inside a procedure. */
    private static final String MARK = "SELECT GET_LOCK(CONCAT('reactive_lock_session:', HEX(?)), 0) <=> 1";

    private static final String LISTEN = "CALL reactive_lock_listen_1(?, ?, ?, ?, ?)";

    /**
     * The sleep on MariaDB, where a ring fails every statement but DO, and a driver logs that. A KILL and the SLEEP that
     * it ends can also block each other for two seconds there, so the statement waits for a transaction that never
     * comes. The values are the client's address in hexadecimal, the seen ids and the pause in ms.
     */
    private static final String SLEEP_ON_MARIADB = """
            DO @slept := NULL,
            @sleep_end := TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6)) + 1000 * %3$s,
            IF(IS_USED_LOCK('reactive_lock_session:%1$s') <=> CONNECTION_ID(), GET_LOCK('reactive_lock_bell:%1$s', 0), 0),
            @slept := IF(
                EXISTS (SELECT 1 FROM reactive_lock_signal WHERE client = x'%1$s' AND NOT FIND_IN_SET(id, '%2$s')),
                NULL, MASTER_GTID_WAIT('4294967295-0-18446744073709551615', %3$s / 1000)),
            RELEASE_LOCK('reactive_lock_bell:%1$s')""";

    /**
     * Follows {@link #SLEEP_ON_MARIADB}, and does the rest of {@code reactive_lock_listen_1}. The block has no DECLARE
     * and no labels, whose syntax differs in the mode ORACLE. A signal that was sent after the sleep had no statement
     * to interrupt, so it is no evidence that {@code KILL QUERY} fails.
     */
    private static final String LOOK_ON_MARIADB = """
            BEGIN NOT ATOMIC
            DO RELEASE_LOCK('reactive_lock_bell:%1$s');
            IF NOT (IS_USED_LOCK('reactive_lock_session:%1$s') <=> CONNECTION_ID()) THEN
                SIGNAL SQLSTATE '45000' SET MYSQL_ERRNO = 31003, MESSAGE_TEXT = 'the listener has changed its session';
            END IF;
            CALL reactive_lock_require_writable_1();
            DELETE FROM reactive_lock_signal WHERE client = x'%1$s' AND FIND_IN_SET(id, '%2$s');
            SELECT id, kind, holder, sent, token, tokens, contended, claim,
                @slept <=> -1 AND sent < @sleep_end AS unrung
            FROM reactive_lock_signal WHERE client = x'%1$s' ORDER BY id LIMIT 500;
            END""";

    private DoorbellCalls() {}

    /** Returns a call that marks the listener's session and emits true, unless the server has no user-level locks. */
    static MySqlCall<Boolean> mark(byte[] client) {
        return new MySqlCall<Boolean>(
                        NO_LOCK,
                        false,
                        session -> send(session, LEVEL, List.of(), row -> true)
                                .then(send(session, MARK, List.of(client), row -> number(row, 0) == 1)))
                .emptyOn(e -> MySqlFailure.of(e) == MySqlFailure.PERMANENT);
    }

    /**
     * Returns a call that emits the client's signals, or none after a ring.
     *
     * @param bell whether the session has been marked, and may be interrupted
     * @param seen the signals to delete first
     * @param sleep whether to wait for a signal
     */
    static MySqlCall<Signal> listen(byte[] client, boolean bell, List<Signal> seen, boolean sleep) {
        String ids = seen.stream().map(signal -> "," + signal.id()).collect(Collectors.joining("", "0", ""));
        List<Object> parameters = List.of(client, bell ? 1 : 0, ids, PAUSE.toMillis(), sleep ? LOOKS : 0);
        return new MySqlCall<Signal>(
                        NO_LOCK,
                        true,
                        session -> bell && sleep && MySqlValues.isMariaDb(session)
                                ? onMariaDb(session, client, ids)
                                : send(session, LISTEN, parameters, DoorbellCalls::signal))
                .emptyOn(e -> MySqlFailure.of(e) == MySqlFailure.INTERRUPTED);
    }

    private static Mono<List<Signal>> onMariaDb(Connection session, byte[] client, String ids) {
        String address = HexFormat.of().withUpperCase().formatHex(client);
        return send(session, SLEEP_ON_MARIADB.formatted(address, ids, PAUSE.toMillis()), List.of(), row -> true)
                .then(send(session, LOOK_ON_MARIADB.formatted(address, ids), List.of(), DoorbellCalls::signal));
    }

    private static <T> Mono<List<T>> send(
            Connection session, String sql, List<?> parameters, Function<Readable, T> reader) {
        return Mono.defer(() -> MySqlCall.read(MySqlCall.bound(session, sql, parameters), reader));
    }

    /** Ignores a kind that a later version has added. */
    private static Signal signal(Readable row) {
        String kind = SqlValues.value(row, 1, String.class);
        Holder holder = MySqlValues.holder(row, 2);
        WaitSignal wait = switch (kind) {
            case "hand-off" -> new WaitSignal.HandOff(holder);
            case "turn" -> new WaitSignal.Turn(holder);
            case "contended" -> new WaitSignal.Contended(holder);
            default -> null;
        };
        return new Signal(number(row, 0), wait, kind.equals("loss") ? holder : null, number(row, 8) == 1);
    }

    /**
     * A row of {@code reactive_lock_signal}.
     *
     * @param forQueue the signal for the wait queue, if it is one
     * @param lost the holder of a lost lease, if it is a loss
     * @param unrung whether the listener found the row after an undisturbed sleep
     */
    record Signal(
            long id,
            @Nullable WaitSignal forQueue,
            @Nullable Holder lost,
            boolean unrung) {}
}
