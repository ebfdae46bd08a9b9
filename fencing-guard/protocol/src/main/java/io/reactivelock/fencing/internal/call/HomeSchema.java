package io.reactivelock.fencing.internal.call;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.shared.internal.FailureReason;
import io.reactivelock.sql.internal.ConnectionTemplate;
import io.reactivelock.sql.internal.NoConnectionException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

/**
 * Runs the guard's setup in its <em>home</em>, the schema in which a new connection starts. A pooled session may still
 * be in the schema of its last borrower's tenant, and a guard that is created there would differ between instances.
 * This class therefore compares the pooled session with a fresh one. Thread-safe.
 *
 * <pre>
 * the two sessions                                   the setup
 * -------------------------------------------------  ----------------------------------------------------------
 * agree, or find the same guard                      runs on the pooled session, whose path resolves the tables
 * differ, and only the fresh one finds a guard       runs on the fresh session
 * differ, and the pooled one finds another guard     (*) fails
 * differ, and the database has no guard              runs on the fresh session; (*) if only the other may create
 * differ otherwise                                   fails, because another guard may be this application's
 * </pre>
 *
 * <p>(*) It runs on the pooled session instead if the pool selects that schema at each checkout. A schema that is only
 * left over must not count, because an instance that borrows a clean session would choose another guard.
 */
final class HomeSchema<C> {
    /** The probe ends when this many moved sessions have come back, or at its limit if each session is new. */
    private static final int CONFIRMATIONS = 5;

    private static final int MAX_CHECKOUTS = 200;

    private final ConnectionTemplate<MonitoredSession<C>> freshConnections;
    private final Dialect dialect;
    private final SchemaLocator schemas;

    /** The schema that the pool has been seen to select at each checkout. */
    private volatile @Nullable String selected;

    HomeSchema(ConnectionTemplate<MonitoredSession<C>> freshConnections, Dialect dialect, SchemaLocator schemas) {
        this.freshConnections = freshConnections;
        this.dialect = dialect;
        this.schemas = schemas;
    }

    sealed interface Choice {}

    private record Use(MonitoredSession<?> session) implements Choice {}

    /**
     * A pooled session's schema that the setup uses only if the pool selects it at each checkout.
     *
     * @param otherwise the failure if the pool does not, or null if the setup then runs in the home
     */
    record Doubt(Place used, Place home, @Nullable FencingGuardException otherwise) implements Choice {}

    /** Where a session creates tables, and the quoted schema in which it finds the guard. Either can be empty. */
    record Place(String current, String guard) {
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

    /**
     * Runs the statements in the home, and then records the guard's schema. If it emits a doubt, it has run nothing,
     * and the caller must release the session, {@linkplain #resolve resolve} the doubt, and call it again.
     */
    Mono<Doubt> run(
            MonitoredSession<?> pooled,
            boolean isResolved,
            String description,
            Function<MonitoredSession<?>, Mono<Void>> statements) {
        Function<MonitoredSession<?>, Mono<String>> runAndLocate =
                session -> statements.apply(session).then(find(session));
        Function<MonitoredSession<?>, Mono<Doubt>> runAndSettle = session -> runAndLocate
                .apply(session)
                .doOnNext(found -> schemas.settle(pooled.session(), found))
                .then(Mono.empty());
        return freshConnections
                .<Doubt>withConnection(fresh -> choose(pooled, fresh, description)
                        .flatMap(choice -> switch (choice) {
                            case Use use -> runAndSettle.apply(use.session());
                            case Doubt doubt when !isResolved -> Mono.just(doubt);
                            case Doubt doubt -> fail(doubt).then(Mono.defer(() -> runAndSettle.apply(fresh)));
                        }))
                .onErrorResume(
                        NoConnectionException.class,
                        none -> allowWithoutFresh(pooled, none)
                                .then(Mono.defer(() -> runAndLocate.apply(pooled)))
                                .doOnNext(found -> schemas.record(pooled.session(), found))
                                .then(Mono.empty()));
    }

    /**
     * Finds out whether the pool selects the schema at each checkout: it moves each borrowed session to the home,
     * and expects the pool to bring it back. The empty Context hides the caller's tenant from the pool.
     */
    Mono<Void> resolve(Doubt doubt, SqlPool<C> pool, CallRunner<C> runner, String description) {
        if (!pool.maySelectSchema()) {
            return fail(doubt);
        }
        Set<Object> moved = ConcurrentHashMap.newKeySet();
        String quote = dialect.schemaSql().quote();
        String home = doubt.home().current();
        String away = home.isEmpty() ? "information_schema" : quote + home.replace(quote, quote + quote) + quote;
        Mono<Boolean> checkOut = runner.query(
                description,
                session -> placeOf(session)
                        .filter(doubt.used()::equals)
                        .doOnNext(_ -> moved.add(session.session().identity()))
                        .flatMap(_ -> select(session, away))
                        .hasElement());
        return Flux.range(0, MAX_CHECKOUTS)
                .takeWhile(checkouts -> checkouts - moved.size() < CONFIRMATIONS)
                .concatMap(_ -> checkOut, 0)
                .all(isInSchema -> isInSchema)
                .contextWrite(_ -> Context.empty())
                .flatMap(selects -> selects
                        ? Mono.fromRunnable(() -> selected = doubt.used().current())
                        : fail(doubt));
    }

    private static Mono<Void> fail(Doubt doubt) {
        return Mono.justOrEmpty(doubt.otherwise()).flatMap(Mono::error);
    }

    /** A user that may open no further connection can still use an existing guard, but creates none. */
    private Mono<Void> allowWithoutFresh(MonitoredSession<?> pooled, NoConnectionException none) {
        Throwable cause = none.getCause();
        return cause instanceof UnsupportedOperationException
                ? Mono.empty()
                : placeOf(pooled).flatMap(place -> place.guard().isEmpty() ? Mono.error(none) : Mono.empty());
    }

    private Mono<Choice> choose(MonitoredSession<?> pooled, MonitoredSession<?> fresh, String description) {
        return placeOf(pooled)
                .flatMap(used -> placeOf(fresh).flatMap(home -> {
                    String known = schemas.home();
                    if (used.current().equals(selected) || used.guard().equals(known)) {
                        return Mono.just(new Use(pooled));
                    }
                    boolean mayBeAdopted = home.guard().isEmpty() || selected != null; // by an earlier setup
                    if (mayBeAdopted && known != null && !home.startsIn(known)) {
                        return select(fresh, known);
                    }
                    if (used.equals(home)
                            || (!home.guard().isEmpty() && used.guard().equals(home.guard()))) {
                        return Mono.just(new Use(pooled));
                    }
                    if (home.guard().isEmpty()) {
                        return fresh.send(dialect.schemaSql().guards())
                                .flatMap(guards -> guards.texts().isEmpty()
                                        ? withoutAnyGuard(pooled, fresh, new Doubt(used, home, null))
                                        : doubt(description, used, home, guards.texts()));
                    }
                    return used.guard().isEmpty()
                            ? Mono.just(new Use(fresh))
                            : doubt(description, used, home, List.of(home.guard(), used.guard()));
                }));
    }

    private static Mono<Choice> doubt(String description, Place used, Place home, List<String> guards) {
        FencingGuardException otherwise = severalGuards(description, home, guards);
        return used.guard().isEmpty() ? Mono.error(otherwise) : Mono.just(new Doubt(used, home, otherwise));
    }

    private Mono<Choice> withoutAnyGuard(MonitoredSession<?> pooled, MonitoredSession<?> fresh, Doubt doubt) {
        return mayCreate(fresh)
                .flatMap(atHome -> atHome ? Mono.just(false) : mayCreate(pooled))
                .map(onlyThere -> onlyThere ? doubt : new Use(fresh));
    }

    private Mono<Boolean> mayCreate(MonitoredSession<?> session) {
        return session.send(dialect.schemaSql().mayCreate())
                .map(reply -> !reply.rows().isEmpty());
    }

    private Mono<Choice> select(MonitoredSession<?> session, String schema) {
        return session.send(dialect.schemaSql().select() + schema).thenReturn(new Use(session));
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
