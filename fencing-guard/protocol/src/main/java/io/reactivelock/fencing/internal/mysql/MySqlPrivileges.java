package io.reactivelock.fencing.internal.mysql;

import io.reactivelock.fencing.internal.call.MonitoredSession;
import java.util.List;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.Loggers;

/**
 * Logs the warnings of {@code verifySchema} about missing privileges. They are not errors, because only some
 * applications need each one. {@link MySqlDdlRunner} calls it. It is stateless, and changes nothing in the database.
 */
record MySqlPrivileges(MySqlErrors errors) {
    /** A privilege, and a statement that needs it. */
    private record Privilege(String name, String statement) {}

    private static final List<Privilege> ON_TABLES = List.of(
            new Privilege("INSERT on fencing_guard", "INSERT INTO fencing_guard (resource) VALUES (0)"),
            new Privilege("UPDATE on fencing_guard", "UPDATE fencing_guard SET token = 0"),
            new Privilege(
                    "INSERT on fencing_guard_operation", "INSERT INTO fencing_guard_operation (resource) VALUES (0)"),
            new Privilege("UPDATE on fencing_guard_operation", "UPDATE fencing_guard_operation SET result = NULL"),
            new Privilege("DELETE on fencing_guard_operation", "DELETE FROM fencing_guard_operation"));

    Mono<Void> warn(MonitoredSession<?> session) {
        return Flux.fromIterable(ON_TABLES)
                .concatMap(privilege -> probe(session, privilege))
                .then();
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
                                    + ". See docs/fence-operations.md for the GRANT, and for the calls that need it"
                            : "Could not test the guard's right " + privilege.name() + ": " + rejection.getMessage();
                    Loggers.getLogger(MySqlPrivileges.class).warn(message);
                    return Mono.empty();
                });
    }
}
