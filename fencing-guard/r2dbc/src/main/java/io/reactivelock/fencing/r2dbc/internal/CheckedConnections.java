package io.reactivelock.fencing.r2dbc.internal;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.Wrapped;
import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.internal.FencedLeases;
import io.reactivelock.fencing.internal.LeaseLookup;
import io.reactivelock.fencing.internal.SqlGuard;
import io.reactivelock.sql.internal.ConnectionTemplate;
import io.reactivelock.sql.internal.ReplyTimeouts;
import io.reactivelock.sql.internal.drivers.PooledConnections;
import java.lang.ref.WeakReference;
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.WeakHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * Fences the connections that an application borrows under a fenced lease. A framework routes the {@code create()} of
 * its factory through this class. Thread-safe. (E23)
 */
public final class CheckedConnections {
    /** By the driver's factory, so that pools and proxies around one database share their leases. */
    private static final Map<ConnectionFactory, WeakReference<FencedLeases<Connection>>> LEASES = new WeakHashMap<>();

    private final ConnectionFactory factory;
    private final boolean isOneDatabase;
    private final FencedLeases<Connection> leases;
    private final Function<ContextView, @Nullable Object> scope;
    private final ReplyTimeouts firstLook = Abandonment.newTimer();

    /** Serves the leases that the guard of another pool has fenced. */
    private volatile @Nullable SqlGuard<Connection> follower;

    /**
     * @param scope returns the context of a framework's transaction, if the borrower has one. Such a framework can lose
     *     a connection, so the guard closes one that stays unused after the end of its lease
     */
    public CheckedConnections(ConnectionFactory factory, Function<ContextView, @Nullable Object> scope) {
        this.factory = factory;
        this.isOneDatabase = isOneDatabase(factory);
        this.leases = leasesOf(factory);
        this.scope = scope;
        leases.use();
    }

    public static synchronized FencedLeases<Connection> leasesOf(ConnectionFactory factory) {
        ConnectionFactory database = PooledConnections.unwrap(factory);
        WeakReference<FencedLeases<Connection>> known = LEASES.get(database);
        FencedLeases<Connection> leases = known == null ? null : known.get();
        if (leases == null) {
            leases = new FencedLeases<>();
            LEASES.put(database, new WeakReference<>(leases));
        }
        return leases;
    }

    /** Returns the factory's own connection, unless the subscriber has a fenced lease. */
    public Mono<Connection> create(Publisher<? extends Connection> request) {
        return Mono.deferContextual(context -> {
            FencedLeases.Chain<Connection> chain = leases.in(context);
            if (chain == null) {
                return Mono.fromDirect(request);
            }
            // A factory below a pool must not check the same connection.
            return new ConnectionAcquisition(
                    Mono.<Connection>fromDirect(request).contextWrite(ConnectionTemplate::exempt),
                    chain.limit(Mono.never()),
                    connection -> Mono.just(
                            leased(connection) != null
                                    ? connection
                                    : LeasedHandle.of(lease(connection, chain, context))));
        });
    }

    /** Returns the tokens of a Context that a guard has fenced in any database. */
    public static SortedMap<String, FencingToken> fencedTokens(ContextView context) {
        return FencedLeases.anywhere(context);
    }

    /** Tells whether the factory is a driver's, or wraps one, so that all its connections lead to one database. */
    public static boolean isOneDatabase(ConnectionFactory factory) {
        return R2dbcPool.hasDriver(factory);
    }

    /** Tells whether {@link #create} suffices for some tokens, because each connection leads to their fences. */
    public boolean hasAdvanced(SortedMap<String, FencingToken> tokens) {
        for (FencingToken token : tokens.values()) {
            if (!leases.has(token)) {
                return false;
            }
        }
        return isOneDatabase && !leases.hasSeveralSchemas();
    }

    /**
     * Acquires a connection for a holder within the silence limit. A cancellation does not interrupt the preparation.
     *
     * @param prepare may call {@link #follow}, and must close the connection if it fails
     */
    public Mono<Connection> acquire(
            Mono<Connection> request,
            SortedMap<String, FencingToken> tokens,
            Function<Connection, Mono<Connection>> prepare) {
        return Mono.deferContextual(context ->
                new ConnectionAcquisition(request, chain(tokens, context).limit(Mono.never()), prepare));
    }

    /**
     * Fences a connection inside {@link #acquire}, under leases that may have advanced only in other databases. An
     * error closes the connection.
     */
    public Mono<Connection> follow(Connection borrowed, SortedMap<String, FencingToken> tokens) {
        return Mono.deferContextual(context -> {
            FencedLeases.Chain<Connection> chain = chain(tokens, context);
            FencedR2dbcConnection leased = lease(borrowed, chain, context);
            return leased.follow(tokens)
                    .onErrorResume(e -> leased.close().then(Mono.error(e)))
                    .then(Mono.fromSupplier(() -> {
                        tokens.forEach(chain.guard()::fenced);
                        return LeasedHandle.of(leased);
                    }));
        });
    }

    private FencedR2dbcConnection lease(
            Connection borrowed, FencedLeases.Chain<Connection> chain, ContextView context) {
        return new FencedR2dbcConnection(borrowed, chain, scope.apply(context) == null ? null : firstLook);
    }

    private FencedLeases.Chain<Connection> chain(SortedMap<String, FencingToken> tokens, ContextView context) {
        SqlGuard<Connection> guard = follower;
        if (guard == null) {
            FencingGuardOptions options = FencedLeases.optionsOf(Objects.requireNonNull(tokens.get(tokens.firstKey())));
            guard = new SqlGuard<>(factory, R2dbcPool.runner(factory, options), LeaseLookup.IN_CONTEXT);
            follower = guard;
        }
        return new FencedLeases.Chain<>(guard, tokens, Context.of(context).delete(ConnectionTemplate.class));
    }

    /** Tells whether the commits of a connection are checked against a token. */
    public static boolean checks(Connection connection, FencingToken token) {
        FencedR2dbcConnection leased = leased(connection);
        return leased != null && leased.has(token);
    }

    /** Runs the application's own check on a connection, and lets a leased one note it. */
    public static Mono<Void> check(Connection connection, Function<Connection, Mono<Void>> check) {
        FencedR2dbcConnection leased = leased(Objects.requireNonNull(connection, "connection"));
        return leased == null ? check.apply(connection) : leased.ownCheck(check);
    }

    static @Nullable FencedR2dbcConnection leased(Connection connection) {
        if (Proxy.isProxyClass(connection.getClass())
                && Proxy.getInvocationHandler(connection) instanceof LeasedHandle handle) {
            return handle.connection();
        }
        return connection instanceof Wrapped<?> wrapper && wrapper.unwrap() instanceof Connection inner
                ? leased(inner)
                : null;
    }
}
