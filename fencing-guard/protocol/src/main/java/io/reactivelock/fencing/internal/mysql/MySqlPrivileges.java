package io.reactivelock.fencing.internal.mysql;

import io.reactivelock.fencing.internal.MonitoredSession;
import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.fencing.mysql.internal.MySqlSchema;
import java.util.List;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.Loggers;

/** The warnings of {@code verifySchema} about rights that only some programs need. They change nothing. */
final class MySqlPrivileges {
    /** A right, a statement that needs it, and the calls that send such a statement. */
    private record Right(String name, String statement, String neededBy) {}

    private static final List<Right> ON_TABLES = List.of(
            new Right(
                    "INSERT on fencing_guard",
                    "INSERT INTO fencing_guard (resource) VALUES (0)",
                    "the first advance of a resource"),
            new Right("UPDATE on fencing_guard", "UPDATE fencing_guard SET token = 0", "each advance and write"),
            new Right(
                    "INSERT on fencing_guard_operation",
                    "INSERT INTO fencing_guard_operation (resource) VALUES (0)",
                    "writeOnce, Once and idempotent requests"),
            new Right(
                    "UPDATE on fencing_guard_operation",
                    "UPDATE fencing_guard_operation SET result = NULL",
                    "the stored results of Once and of idempotent requests"),
            new Right(
                    "DELETE on fencing_guard_operation",
                    "DELETE FROM fencing_guard_operation",
                    "the cleaning of old operation ids"));

    /**
     * Replies with routines that run as another user, unless the guard ends sessions as an administrator. The server
     * takes a session inside such a routine for one of that user.
     */
    private static final String OF_OTHER_USERS = "SELECT CONVERT(ROUTINE_NAME USING utf8mb4)"
            + " FROM information_schema.ROUTINES WHERE ROUTINE_SCHEMA = DATABASE() AND SECURITY_TYPE = 'DEFINER'"
            + " AND NOT (HEX(DEFINER) <=> HEX(CURRENT_USER())) AND ROUTINE_NAME NOT LIKE 'fencing%'"
            + " AND NOT EXISTS (SELECT 1 FROM information_schema.ROUTINES WHERE ROUTINE_SCHEMA = DATABASE()"
            + " AND ROUTINE_NAME = 'fencing_guard_end_entry' AND SECURITY_TYPE = 'DEFINER') ORDER BY 1 LIMIT 5";

    private final MySqlErrors errors;

    MySqlPrivileges(MySqlErrors errors) {
        this.errors = errors;
    }

    /** @param existing the reply of {@link MySqlSchema#EXISTING} */
    Mono<Void> warn(MonitoredSession<?> link, List<String> existing) {
        return Flux.fromIterable(ON_TABLES)
                .concatMap(right -> probe(link, right))
                .then(existing.contains(MySqlSchema.SWITCH) ? Mono.empty() : warnOfDefiners(link));
    }

    /** The server checks the rights when it prepares a statement, and runs nothing. */
    private Mono<Void> probe(MonitoredSession<?> link, Right right) {
        return link.send("PREPARE reactive_lock_probe FROM '" + right.statement() + "'")
                .then(link.send("DEALLOCATE PREPARE reactive_lock_probe"))
                .then()
                .onErrorResume(errors::isRejection, refusal -> {
                    if (errors.lacksRight(refusal)) {
                        Loggers.getLogger(MySqlPrivileges.class)
                                .warn(
                                        "The guard's database user lacks the right {}. Grant it if you need {}",
                                        right.name(),
                                        right.neededBy());
                    } else {
                        Loggers.getLogger(MySqlPrivileges.class)
                                .warn("Could not test the guard's right {}: {}", right.name(), refusal.getMessage());
                    }
                    return Mono.empty();
                });
    }

    private static Mono<Void> warnOfDefiners(MonitoredSession<?> link) {
        return link.send(OF_OTHER_USERS)
                .map(Reply::texts)
                .filter(routines -> !routines.isEmpty())
                .doOnNext(routines -> Loggers.getLogger(MySqlPrivileges.class)
                        .warn(
                                "The routines {} run as another user, so the next holder may lack the right to end a"
                                        + " session that has lost its lock inside one. If you call them under a lock,"
                                        + " let fencing_guard_end_entry run as an administrator; see"
                                        + " docs/fencing-mysql.md",
                                routines))
                .then();
    }
}
