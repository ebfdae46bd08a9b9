package io.reactivelock.quarkus.internal;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.quarkus.Locked;
import io.reactivelock.shared.internal.FailureReason;
import io.reactivelock.shared.internal.framework.StartupChecks;
import java.util.function.BiFunction;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.Loggers;

/** The schema calls of a JDBC or Mutiny guard. */
record GuardSchema(Mono<Void> verify, Mono<Void> create, BiFunction<String, String, Mono<Void>> enforce) {
    /** The database of a test has no guard, but may share the application's settings. */
    static final GuardSchema IN_MEMORY = new GuardSchema(
            Mono.empty(),
            Mono.empty(),
            (table, resource) -> Mono.fromRunnable(() -> Loggers.getLogger(Locked.class)
                    .warn("The table {} is not enforced, because an in-memory database has no guard", table)));

    /**
     * Verifies first, so that a current schema needs no DDL privileges. A mistake is an {@link IllegalStateException},
     * and a database that cannot be reached is the guard's own exception.
     */
    Mono<Void> prepare(Settings settings) {
        Mono<Void> enforceAll = Flux.fromIterable(settings.enforcedTables.entrySet())
                .concatMap(table -> enforce.apply(table.getKey(), table.getValue()))
                .then()
                .onErrorMap(GuardSchema::isPermanent, e -> mistake("Check " + Settings.ENFORCE + "*", e));
        Mono<Void> verifyAgain = verify.onErrorMap(
                GuardSchema::isPermanent,
                e -> mistake("To replace the triggers of a table, list it under " + Settings.ENFORCE + "*", e));
        return verify.thenReturn(enforceAll)
                .onErrorResume(
                        e -> Mono.just(repair(e, settings).then(enforceAll).then(verifyAgain)))
                .flatMap(rest -> rest);
    }

    private Mono<Void> repair(Throwable failure, Settings settings) {
        String runScript = "Run fencing_guard.sql as the owner of the schema";
        if (StartupChecks.lacksGuardSchema(failure)) {
            return settings.initializesSchema
                    ? create.onErrorMap(
                            GuardSchema::isPermanent,
                            e -> mistake(
                                    "Its schema is missing or outdated, and this user cannot create it. " + runScript,
                                    e))
                    : Mono.error(mistake(runScript + ", or remove reactive-lock.initialize-schema=never", failure));
        }
        if (FailureReason.ENFORCED_TRIGGERS_BROKEN.isOf(failure)) {
            return Mono.empty(); // enforcing a table replaces its triggers
        }
        boolean isUnsupported = isPermanent(failure) && failure.getCause() == null;
        return Mono.error(isUnsupported ? mistake("Methods with fenced = false need no guard", failure) : failure);
    }

    private static boolean isPermanent(Throwable failure) {
        return failure instanceof FencingGuardException guard && guard.kind() == FencingGuardException.Kind.PERMANENT;
    }

    private static IllegalStateException mistake(String fix, Throwable failure) {
        return new IllegalStateException(
                "The fencing guard cannot start: " + failure.getMessage() + ". " + fix, failure);
    }
}
