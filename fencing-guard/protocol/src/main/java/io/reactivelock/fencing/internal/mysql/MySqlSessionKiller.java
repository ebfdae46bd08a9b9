package io.reactivelock.fencing.internal.mysql;

import io.reactivelock.fencing.internal.call.MonitoredSession;
import io.reactivelock.fencing.mysql.internal.MySqlSchema;
import io.reactivelock.sql.internal.MySqlAddress;
import io.reactivelock.sql.internal.MySqlSessions;
import io.reactivelock.sql.internal.SerialQueue;
import java.util.Optional;
import java.util.function.Function;
import reactor.core.publisher.Mono;

/**
 * Stops the running statement of one of this client's own connections, after a cancel or a reply timeout. MySQL has no
 * cancel request, so it sends KILL over a second connection. {@link MySqlDialect} calls it from any thread.
 */
final class MySqlSessionKiller {
    private static final String BLOCKED = "SELECT 1 FROM information_schema.processlist"
            + " WHERE state LIKE 'Waiting for %' AND INSTR(info, 'fencing_guard') > 0 AND id = ";

    private final MySqlErrors errors;

    /** Each interrupt needs a connection, so those of one dialect run one at a time. */
    private final SerialQueue interrupts = new SerialQueue();

    MySqlSessionKiller(MySqlErrors errors) {
        this.errors = errors;
    }

    /**
     * Tries to kill the statement, or the whole session if {@code isLast} says that the connection closes next. It
     * skips a session that it cannot identify or that it finds committing. The connection is marked for eviction even
     * then.
     */
    Mono<Void> interrupt(MonitoredSession<?> monitored, boolean isLast) {
        monitored.markUnusable(); // the server replies before the kill has its effect
        return address(monitored)
                .map(address -> onSecondConnection(
                        monitored, second -> isLast ? terminate(second, address) : kill(second, address, "QUERY")))
                .orElseGet(() -> isLast && monitored.session().handshakeSessionId() < 0
                        ? killIfBlocked(monitored)
                        : Mono.empty());
    }

    /**
     * Kills a session whose handshake ID is unknown, but only if it is blocked in one of the guard's statements, as
     * during a backup. Without that ID, a proxy may have given the session to another client. (G12)
     */
    private Mono<Void> killIfBlocked(MonitoredSession<?> monitored) {
        return Mono.justOrEmpty(MySqlSessions.firstAddress(monitored.session().identity()))
                .flatMap(address -> onSecondConnection(
                        monitored,
                        second -> second.send(BLOCKED + address.session())
                                .filter(blocked -> !blocked.rows().isEmpty())
                                .flatMap(blocked -> terminate(second, address))));
    }

    /**
     * Sends KILL CONNECTION, or only KILL QUERY if termination is disabled. In that case, the session ends when its
     * socket closes.
     */
    private Mono<Void> terminate(MonitoredSession<?> second, MySqlAddress address) {
        return isTerminationDisabled(second, errors)
                .flatMap(forbids -> kill(second, address, forbids ? "QUERY" : "CONNECTION"));
    }

    private static Mono<Void> kill(MonitoredSession<?> second, MySqlAddress address, String target) {
        return address.killUnlessCommitting(
                target,
                sql -> second.send(sql)
                        .map(reply -> reply.rows().stream()
                                .map(row -> row.get(0) + " " + row.get(MySqlAddress.STATE))
                                .toList()));
    }

    /**
     * Emits whether the procedure {@link MySqlSchema#SWITCH}, with which an administrator disables session termination,
     * exists. A privilege error counts as a missing procedure. A CALL begins no transaction, unlike a catalogue query.
     * The server rejects the surplus argument before it checks the privileges of the definer, who may have none. (E13)
     */
    static Mono<Boolean> isTerminationDisabled(MonitoredSession<?> monitored, MySqlErrors errors) {
        return monitored
                .send("CALL " + MySqlSchema.SWITCH + "(0)")
                .thenReturn(true)
                .onErrorReturn(errors::hasWrongArguments, true)
                .onErrorReturn(errors::lacksProcedure, false);
    }

    /**
     * Returns the server session of a connection, if it is certain: a KILL must never reach another client. A proxy
     * keeps the session during a transaction, so the address from its begin is safe. Otherwise only a direct connection
     * has a known session.
     */
    private static Optional<MySqlAddress> address(MonitoredSession<?> monitored) {
        return monitored.pinnedSession().map(MySqlAddress::parse).or(() -> directAddress(monitored));
    }

    /** Tells whether the session can be killed even if the begin of its transaction does not reply with its address. */
    static boolean knowsAddress(MonitoredSession<?> monitored) {
        return monitored.session().keepsSession() && directAddress(monitored).isPresent();
    }

    private static Optional<MySqlAddress> directAddress(MonitoredSession<?> monitored) {
        return MySqlSessions.directAddress(
                monitored.session().identity(), monitored.session().handshakeSessionId());
    }

    private Mono<Void> onSecondConnection(
            MonitoredSession<?> monitored, Function<MonitoredSession<?>, Mono<Void>> request) {
        return interrupts
                .enqueue(monitored
                        .secondConnection()
                        .withConnection(second -> request.apply(second).onErrorComplete(e -> second.isCancelled())))
                .then();
    }
}
