package io.reactivelock.fencing.internal.mysql;

import io.reactivelock.fencing.internal.call.MonitoredSession;
import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.fencing.mysql.internal.MySqlSchema;
import java.util.List;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.Loggers;

/**
 * Logs the warnings of {@code verifySchema} about missing privileges. They are not errors, because only some
 * applications need each one. {@link MySqlDdlRunner} calls it. It is stateless, and changes nothing in the database.
 */
record MySqlPrivileges(MySqlErrors errors) {
    /** A privilege, a statement that needs it, and the calls that send such a statement. */
    private record Privilege(String name, String statement, String neededBy) {}

    private static final List<Privilege> ON_TABLES = List.of(
            new Privilege(
                    "INSERT on fencing_guard",
                    "INSERT INTO fencing_guard (resource) VALUES (0)",
                    "the first advance of a resource"),
            new Privilege("UPDATE on fencing_guard", "UPDATE fencing_guard SET token = 0", "each advance and write"),
            new Privilege(
                    "INSERT on fencing_guard_operation",
                    "INSERT INTO fencing_guard_operation (resource) VALUES (0)",
                    "writeOnce, Once and idempotent requests"),
            new Privilege(
                    "UPDATE on fencing_guard_operation",
                    "UPDATE fencing_guard_operation SET result = NULL",
                    "the stored results of Once and of idempotent requests"),
            new Privilege(
                    "DELETE on fencing_guard_operation",
                    "DELETE FROM fencing_guard_operation",
                    "the cleanup of old operation ids"));

    /**
     * Lists up to five routines that run as another user, unless the guard terminates sessions as an administrator.
     * Inside such a routine a session counts as that user's, so the next holder can lack the privilege to kill it.
     */
    private static final String OF_OTHER_USERS = "SELECT CONVERT(ROUTINE_NAME USING utf8mb4)"
            + " FROM information_schema.ROUTINES WHERE ROUTINE_SCHEMA = DATABASE() AND SECURITY_TYPE = 'DEFINER'"
            + " AND NOT (HEX(DEFINER) <=> HEX(CURRENT_USER())) AND ROUTINE_NAME NOT LIKE 'fencing%'"
            + " AND NOT EXISTS (SELECT 1 FROM information_schema.ROUTINES WHERE ROUTINE_SCHEMA = DATABASE()"
            + " AND ROUTINE_NAME = 'fencing_guard_end_entry' AND SECURITY_TYPE = 'DEFINER') ORDER BY 1 LIMIT 5";

    /**
     * Logs all warnings, given the result of {@link MySqlSchema#EXISTING}. It omits the one about other users' routines
     * if session termination is disabled.
     */
    Mono<Void> warn(MonitoredSession<?> session, List<String> existing) {
        return Flux.fromIterable(ON_TABLES)
                .concatMap(privilege -> probe(session, privilege))
                .then(existing.contains(MySqlSchema.SWITCH) ? Mono.empty() : warnOfDefiners(session));
    }

    /**
     * Tests a privilege with PREPARE, which checks it without running the statement. A rejection only logs a warning.
     */
    private Mono<Void> probe(MonitoredSession<?> session, Privilege privilege) {
        return session.send("PREPARE reactive_lock_probe FROM '" + privilege.statement() + "'")
                .then(session.send("DEALLOCATE PREPARE reactive_lock_probe"))
                .then()
                .onErrorResume(errors::isRejection, rejection -> {
                    String message = errors.lacksPrivilege(rejection)
                            ? "The guard's database user lacks the right " + privilege.name()
                                    + ". Grant it if you need " + privilege.neededBy()
                            : "Could not test the guard's right " + privilege.name() + ": " + rejection.getMessage();
                    Loggers.getLogger(MySqlPrivileges.class).warn(message);
                    return Mono.empty();
                });
    }

    private static Mono<Void> warnOfDefiners(MonitoredSession<?> session) {
        return session.send(OF_OTHER_USERS)
                .map(Reply::texts)
                .filter(routines -> !routines.isEmpty())
                .doOnNext(routines -> Loggers.getLogger(MySqlPrivileges.class)
                        .warn(
                                "The routines {} run as another user, so the next holder may be unable to terminate a"
                                        + " session that has lost its lock inside one. If you call them under a lock,"
                                        + " let fencing_guard_end_entry run as an administrator; see"
                                        + " docs/fencing-mysql.md",
                                routines))
                .then();
    }
}
