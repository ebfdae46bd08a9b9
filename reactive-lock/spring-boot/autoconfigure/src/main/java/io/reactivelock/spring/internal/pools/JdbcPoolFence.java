package io.reactivelock.spring.internal.pools;

import io.reactivelock.FencingToken;
import io.reactivelock.blocking.internal.BlockingCalls;
import io.reactivelock.blocking.internal.BorrowLimit;
import io.reactivelock.blocking.internal.BoundLease;
import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.blocking.internal.WrappedBorrow;
import io.reactivelock.fencing.FencingException;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.sql.internal.pools.JdbcConnections;
import io.reactivelock.sql.internal.pools.PlainSources;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.util.function.SingletonSupplier;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/**
 * The fence on one {@link DataSource}. A source of one database fences its own connections. Any other may be a wrapper
 * or a router: it fences only the connections that no fence below has seen, and asks each of their databases by itself.
 */
final class JdbcPoolFence extends PoolFence {
    private final DataSource source;
    private final FencedPools pools;
    private final Supplier<JdbcFencingGuard> guard;
    private final SpringDataSources spring;

    /** The answer of each address behind a source that may route. */
    private final Map<String, GuardAccess> byAddress = new ConcurrentHashMap<>();

    /** Fences the targets that a router has gained, and tells whether there were any. */
    private volatile BooleanSupplier fenceNewTargets = () -> false;

    JdbcPoolFence(
            String name,
            DataSource source,
            FencedPools pools,
            SpringDataSources spring,
            Supplier<FencingGuardOptions> options) {
        super(name, PlainSources.includes(source));
        this.source = source;
        this.pools = pools;
        this.spring = spring;
        this.guard = SingletonSupplier.of(() -> JdbcFencingGuard.create(source, options.get()));
    }

    DataSource source() {
        return source;
    }

    void wraps(BooleanSupplier fenceTargets) {
        noteWrapper();
        fenceNewTargets = fenceTargets;
    }

    @Override
    public JdbcFencingGuard guard() {
        return guard.get();
    }

    /** Lends a connection in the place of the source's own method, which has no arguments or a login. */
    Connection lend(@Nullable Object[] login) throws SQLException {
        WrappedBorrow.serve(source);
        PoolState state = access().state();
        if (state == PoolState.FENCED && login.length == 0 && needsNoQuestion()) {
            return guard().dataSource().getConnection();
        }
        if (state == PoolState.EXCLUDED) {
            return borrow(login);
        }
        List<BoundLease> leases = ThreadLeases.fencedBy(source);
        if (isOneDatabase()) {
            if (leases.isEmpty()) {
                return judged(borrow(login), leases);
            }
            await(pools.setUp(this));
            return judged(borrowForHolder(login), leases);
        }
        Connection connection;
        try (WrappedBorrow borrow = WrappedBorrow.begin(source)) {
            connection = leases.isEmpty() ? borrow(login) : spring.asWriter(() -> borrowForHolder(login));
            if (borrow.isServed() || (isWrapper() && spring.isDeferred(connection))) {
                noteWrapper();
                return connection;
            }
        }
        if (fenceNewTargets.getAsBoolean()) {
            connection.close();
            return lend(login);
        }
        return judged(connection, leases);
    }

    /** Some pools wait without a limit, and the lock would stay taken meanwhile. (G13) */
    private Connection borrowForHolder(@Nullable Object[] login) throws SQLException {
        return guard().dataSource().unwrap(BorrowLimit.class).limit(() -> borrow(login));
    }

    private Connection borrow(@Nullable Object[] login) throws SQLException {
        return login.length == 0 ? source.getConnection() : source.getConnection((String) login[0], (String) login[1]);
    }

    private Connection judged(Connection connection, List<BoundLease> leases) throws SQLException {
        GuardAccess found;
        try {
            found = accessOf(connection, !leases.isEmpty());
        } catch (SQLException | RuntimeException e) {
            try (connection) {
                throw e;
            }
        }
        if (leases.isEmpty() && found.state() != PoolState.FENCED) {
            return connection; // the borrower is no holder
        }
        return switch (loanFor(found)) {
            case FENCED -> guard().fenced(connection);
            case AFTER_CATCHING_UP -> afterCatchingUp(connection, found, leases);
            case UNFENCED -> connection;
        };
    }

    private Connection afterCatchingUp(Connection connection, GuardAccess found, List<BoundLease> leases)
            throws SQLException {
        Map<String, FencingToken> tokens = new TreeMap<>();
        leases.forEach(bound -> tokens.put(bound.lease().name(), bound.lease().token()));
        ReplicaConnection replica = new ReplicaConnection(connection);
        try {
            await(pools.caughtUp(this, found, tokens, replica::shownToken));
        } catch (SQLException | RuntimeException e) {
            replica.giveUp();
            throw e;
        }
        return connection;
    }

    private GuardAccess accessOf(Connection connection, boolean isHolder) throws SQLException {
        if (!isOneDatabase()) {
            return ofAddress(connection, isHolder);
        }
        if (isStrict() && access().state().mayChange()) {
            note(GuardAccess.of(JdbcFencingGuard.supports(connection) ? PoolState.FENCED : PoolState.OTHER_PRODUCT));
        }
        if (needsNoQuestion() || (!isHolder && access().state() != PoolState.UNASKED)) {
            return access();
        }
        // Only a fenced pool surely has a driver that can unwrap, and only its sessions are remembered for long.
        Connection session = access().state() == PoolState.FENCED ? JdbcConnections.ofDriver(connection) : connection;
        GuardAccess known = recall(session);
        return known != null ? known : learn(session, query(connection));
    }

    /** JDBC shows the address of a routed connection, so one answer serves all sessions of that database. */
    private GuardAccess ofAddress(Connection connection, boolean isHolder) throws SQLException {
        GuardAccess known;
        if (spring.isDeferred(connection)) {
            known = GuardAccess.of(PoolState.HIDDEN);
        } else {
            String address = String.valueOf(connection.getMetaData().getURL());
            known = byAddress.get(address);
            if (known == null || (isHolder && known.state().mayChange())) {
                known = query(connection);
                byAddress.put(address, known);
            }
        }
        note(known);
        return known;
    }

    /** A holder on the main pool fails without the guard's schema, instead of running unfenced. */
    private boolean isStrict() {
        return role() == Role.MAIN && isOneDatabase() && !pools.isInMemory();
    }

    private static GuardAccess query(Connection connection) throws SQLException {
        String sql = GuardAccess.query(connection.getMetaData().getDatabaseProductName());
        if (sql == null) {
            return GuardAccess.of(PoolState.OTHER_PRODUCT);
        }
        return GuardAccess.parse(text(connection, sql), connection.isReadOnly());
    }

    static String text(Connection connection, String query) throws SQLException {
        String reply;
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(query)) {
            rows.next();
            reply = rows.getString(1);
        }
        if (!connection.getAutoCommit()) {
            connection.rollback();
        }
        return reply;
    }

    private static void await(Mono<Void> step) throws SQLException {
        try {
            BlockingCalls.awaitUninterruptibly(step);
        } catch (FencingException e) {
            throw new SQLException(e.getMessage(), e);
        }
    }

    @Override
    public Mono<Void> ask() {
        return blocking(() -> {
            try (WrappedBorrow borrow = WrappedBorrow.begin(source);
                    Connection connection = source.getConnection()) {
                if (borrow.isServed() && !isOneDatabase()) {
                    noteWrapper();
                } else if (accessOf(connection, true).state() == PoolState.FENCED && isStrict()) {
                    note(new GuardAccess(
                            PoolState.FENCED, false, query(connection).database()));
                }
            }
        });
    }

    @Override
    public Mono<Void> createSchema() {
        return blocking(() -> guard().createSchema());
    }

    @Override
    public Mono<Void> verifySchema() {
        return blocking(() -> guard().verifySchema());
    }

    @Override
    public Mono<Void> enforce(String table, String resource) {
        return blocking(() -> guard().enforce(table, resource));
    }

    @FunctionalInterface
    private interface Step {
        void run() throws SQLException;
    }

    private static Mono<Void> blocking(Step step) {
        return Mono.fromCallable(() -> {
                    step.run();
                    return true;
                })
                .subscribeOn(Schedulers.boundedElastic())
                .then();
    }
}
