package io.reactivelock.quarkus.internal;

import io.reactivelock.FencingToken;
import io.reactivelock.blocking.internal.BlockingCalls;
import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.blocking.internal.WriteFencing;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.internal.fence.ReplicaWait;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.sql.internal.GuardProbe;
import io.reactivelock.sql.internal.JdbcSchemaProbe;
import io.reactivelock.sql.internal.ReplicaConnection;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/**
 * Wraps the connections of a JDBC datasource other than the guard's. If its database has the guard's schema and accepts
 * this user's writes, they are fenced. Otherwise a lock holder may only read, and on a replica waits for its tokens.
 */
final class SecondaryPool implements AgroalFence.Wrapper {
    private final Datasource<DataSource> datasource;
    private final JdbcFencingGuard guard;
    private final JdbcSchemaProbe probe;
    private final Function<String, Flux<JdbcFencingGuard>> primaries;

    /** It is null before the first probe. */
    private volatile @Nullable Verdict verdict;

    /**
     * @param obstacle the reason why the pool is not fenced, or empty if it is
     * @param found null if the probe has not run
     */
    private record Verdict(String obstacle, GuardProbe.@Nullable Result found) {
        static Verdict of(GuardProbe.Result found) {
            String obstacle = switch (found.access()) {
                case NO_SCHEMA -> "its database lacks the guard's schema, which fencing_guard.sql creates";
                case NONE, READ -> "its user lacks the privileges on the guard's schema";
                case WRITE -> "";
            };
            return new Verdict(found.readOnly() == GuardProbe.ReadOnly.NO ? obstacle : "it is read-only", found);
        }
    }

    /** @param primaries returns the guards that a replica may follow, given the name of its database */
    SecondaryPool(
            Datasource<DataSource> datasource,
            JdbcFencingGuard guard,
            Function<String, Flux<JdbcFencingGuard>> primaries) {
        this.datasource = datasource;
        this.guard = guard;
        this.probe = new JdbcSchemaProbe(guard.options().replyTimeout());
        this.primaries = primaries;
    }

    /** Lock holders repeat a negative probe, so that a new schema or a promoted replica needs no restart. */
    @Override
    public Connection wrap(Connection checkout) throws SQLException {
        Verdict known = verdict;
        if (known == null || (!known.obstacle().isEmpty() && !tokens().isEmpty())) {
            try {
                known = ThreadLeases.<Optional<GuardProbe.Result>, SQLException>shielded(
                                null, () -> probe.run(checkout, false, false))
                        .map(Verdict::of)
                        .orElse(new Verdict("the guard needs PostgreSQL, MySQL or MariaDB", null));
                verdict = known;
            } catch (SQLException e) {
                known = new Verdict(
                        "the search for the guard's schema has failed (" + e.getMessage() + ")",
                        known == null ? null : known.found());
            }
        }
        if (known.obstacle().isEmpty()) {
            return guard.fenced(checkout);
        }
        GuardProbe.Result found = known.found();
        return guard.dataSource()
                .unwrap(WriteFencing.class)
                .rejectWrites(
                        found != null && found.mayLag() ? awaitingTokens(checkout, found) : checkout,
                        datasource.rejection(known.obstacle()));
    }

    /** Emits the guard if it fences a database of this name. A pool that has not been used yet is probed first. */
    Mono<JdbcFencingGuard> guardOf(String database) {
        return Mono.fromCallable(() -> {
                    if (verdict == null) {
                        datasource.pool().getConnection().close();
                    }
                    return verdict;
                })
                .subscribeOn(Schedulers.boundedElastic())
                .onErrorComplete(SQLException.class) // if the replica follows this pool, its wait reports the lag
                .filter(known -> known.obstacle().isEmpty()
                        && known.found() != null
                        && known.found().database().equals(database))
                .map(_ -> guard);
    }

    /**
     * Waits before each statement, because Agroal would lose a connection whose checkout throws, and because the
     * borrower may take a lock later.
     */
    private Connection awaitingTokens(Connection checkout, GuardProbe.Result found) {
        ReplicaWait wait =
                new ReplicaWait(datasource.names().getFirst(), primaries.apply(found.database()), guard.options());
        ReplicaConnection replica = new ReplicaConnection(checkout, probe);
        Set<FencingToken> shown = ConcurrentHashMap.newKeySet();
        return (Connection) Proxy.newProxyInstance(
                checkout.getClass().getClassLoader(), new Class<?>[] {Connection.class}, (self, method, arguments) -> {
                    Map<String, FencingToken> tokens =
                            Statement.class.isAssignableFrom(method.getReturnType()) ? tokens() : Map.of();
                    if (!shown.containsAll(tokens.values())) {
                        await(wait.until(tokens, found.canReadFences(), replica::readToken), replica);
                        shown.addAll(tokens.values());
                    }
                    return method.getName().equals("equals")
                            ? self == arguments[0]
                            : Proxies.forward(checkout, method, arguments);
                });
    }

    private static void await(Mono<Void> caughtUp, ReplicaConnection replica) throws SQLException {
        try {
            BlockingCalls.await(caughtUp.onErrorMap(
                    SQLException.class,
                    e -> new FencingGuardException(
                            FencingGuardException.Kind.TRANSIENT, "could not read the fence on a replica: " + e, e)));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new SQLException("Interrupted while waiting for a replica", e);
        } finally {
            replica.awaitIdle();
        }
    }

    private Map<String, FencingToken> tokens() {
        Map<String, FencingToken> tokens = new TreeMap<>();
        ThreadLeases.fencedBy(guard.fence())
                .forEach(bound -> tokens.put(bound.lease().name(), bound.lease().token()));
        return tokens;
    }
}
