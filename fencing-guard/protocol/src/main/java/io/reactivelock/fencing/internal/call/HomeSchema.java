package io.reactivelock.fencing.internal.call;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.shared.internal.FailureReason;
import io.reactivelock.sql.internal.ConnectionTemplate;
import io.reactivelock.sql.internal.NoConnectionException;
import java.util.List;
import java.util.function.Function;
import reactor.core.publisher.Mono;
import reactor.util.Loggers;

/**
 * Runs the guard's setup in its <em>home</em>, the schema in which a new connection starts. A pooled session may still
 * be in the schema of its last borrower's tenant, and a guard that is created there would differ between instances.
 * This class therefore compares the pooled session with a fresh one. Thread-safe.
 *
 * <pre>
 * the two sessions                                   the setup
 * -------------------------------------------------  ----------------------------------------------------------
 * agree                                              runs on the pooled session
 * find different guards                              fails
 * differ, and the fresh one finds a guard            runs on the fresh session
 * differ, and the database has no guard              runs on the fresh session
 * differ, and the pooled one finds the only guard    adopts it, since the pool may select it at each checkout
 * differ otherwise                                   fails, because another guard may be this application's
 * </pre>
 */
record HomeSchema<C>(ConnectionTemplate<MonitoredSession<C>> freshConnections, Dialect dialect, SchemaLocator schemas) {

    /** Where a session creates tables, and the quoted schema in which it finds the guard. Either can be empty. */
    private record Place(String current, String guard) {
        boolean startsIn(String quotedSchema) {
            return quotedSchema.replaceAll("[\"`]", "").equals(current);
        }
    }

    /** Emits and records the guard's schema without borrowing from the pool. Completes empty if that finds none. */
    Mono<String> locate() {
        return freshConnections
                .withConnection(
                        fresh -> dialect.locate(fresh).doOnNext(found -> schemas.settle(fresh.session(), found)))
                .onErrorComplete(NoConnectionException.class);
    }

    /** Runs the statements in the home, and then records the guard's schema. */
    Mono<Void> run(
            MonitoredSession<?> pooled, String description, Function<MonitoredSession<?>, Mono<Void>> statements) {
        Function<MonitoredSession<?>, Mono<String>> runAndLocate =
                session -> statements.apply(session).then(find(session));
        return freshConnections
                .withConnection(fresh -> choose(pooled, fresh, description)
                        .flatMap(runAndLocate)
                        .doOnNext(found -> schemas.settle(pooled.session(), found)))
                .onErrorResume(
                        NoConnectionException.class,
                        none -> allowWithoutFresh(pooled, none)
                                .then(Mono.defer(() -> runAndLocate.apply(pooled)))
                                .doOnNext(found -> schemas.record(pooled.session(), found)))
                .then();
    }

    /** A user that may open no further connection can still use an existing guard, but creates none. */
    private Mono<Void> allowWithoutFresh(MonitoredSession<?> pooled, NoConnectionException none) {
        Throwable cause = none.getCause();
        return cause instanceof UnsupportedOperationException
                ? Mono.empty()
                : placeOf(pooled).flatMap(place -> place.guard().isEmpty() ? Mono.error(none) : Mono.empty());
    }

    private Mono<MonitoredSession<?>> choose(
            MonitoredSession<?> pooled, MonitoredSession<?> fresh, String description) {
        return placeOf(pooled)
                .flatMap(used -> placeOf(fresh).flatMap(home -> {
                    String known = schemas.home();
                    if (home.guard().isEmpty() && known != null && !home.startsIn(known)) { // it was adopted earlier
                        return select(fresh, known);
                    }
                    if (used.equals(home)) {
                        return Mono.just(pooled);
                    }
                    if (home.guard().isEmpty()) {
                        return fresh.send(dialect.schemaSql().guards())
                                .flatMap(guards -> withoutGuardAtHome(fresh, used, home, guards.texts(), description));
                    }
                    return used.guard().isEmpty() || used.guard().equals(home.guard())
                            ? Mono.just(fresh)
                            : Mono.error(severalGuards(description, home, List.of(home.guard(), used.guard())));
                }));
    }

    private Mono<MonitoredSession<?>> withoutGuardAtHome(
            MonitoredSession<?> fresh, Place used, Place home, List<String> guards, String description) {
        if (guards.isEmpty()) {
            return Mono.just(fresh);
        }
        if (guards.size() > 1 || used.guard().isEmpty()) {
            return Mono.error(severalGuards(description, home, guards));
        }
        Loggers.getLogger(HomeSchema.class)
                .warn(
                        "The fencing guard is in the schema {}, but new connections start in {}. Unless the pool"
                                + " selects the former at each checkout, move it, as docs/upgrading.md describes",
                        used.guard(),
                        home.current());
        return select(fresh, used.guard());
    }

    private Mono<MonitoredSession<?>> select(MonitoredSession<?> fresh, String schema) {
        return fresh.send(dialect.schemaSql().select() + schema).thenReturn(fresh);
    }

    /** A user without privileges on the guard finds none. The setup's own statements then report that. */
    private Mono<Place> placeOf(MonitoredSession<?> session) {
        return session.send(dialect.schemaSql().current())
                .flatMap(current -> find(session)
                        .onErrorComplete(e -> !session.isUnusable())
                        .defaultIfEmpty("")
                        .map(guard -> new Place(current.text(), guard)));
    }

    private Mono<String> find(MonitoredSession<?> session) {
        return Mono.defer(() -> {
            session.qualifyWith(null);
            return dialect.locate(session);
        });
    }

    private static FencingGuardException severalGuards(String description, Place home, List<String> guards) {
        String message = description + ": the pool's sessions switch between schemas, and there are fencing guards in "
                + guards + ". Holders exclude each other only through the same guard, so stop all instances, and merge"
                + " the guards into the schema " + home.current() + ", as docs/upgrading.md describes. If they belong"
                + " to other applications, name your schema in the URL, and run fencing_guard.sql there";
        return FailureReason.SEVERAL_GUARDS.attachTo(
                new FencingGuardException(FencingGuardException.Kind.PERMANENT, message, null));
    }
}
