package io.reactivelock.spring.internal.pools;

import io.reactivelock.FencingToken;
import io.reactivelock.blocking.internal.BlockingCalls;
import io.reactivelock.blocking.internal.BorrowLimit;
import io.reactivelock.blocking.internal.BoundLease;
import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.blocking.internal.WrappedBorrow;
import io.reactivelock.fencing.FencingException;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.sql.internal.pools.JdbcConnections;
import io.reactivelock.sql.internal.pools.KnownPools;
import io.reactivelock.sql.internal.pools.PoolSetUp;
import java.sql.Connection;
import java.sql.SQLException;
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

    private final SharedConnectionDetector sharing = new SharedConnectionDetector();

    /** The answer of each address behind a source that may route. */
    private final Map<String, ProbeResult> byAddress = new ConcurrentHashMap<>();

    /** Fences the targets that a router has gained, and tells whether there were any. */
    private volatile BooleanSupplier fenceNewTargets = () -> false;

    private volatile Runnable beforeLoan = () -> {};
    private volatile boolean hasSharingRouter;
    private volatile Supplier<String> tenant = () -> "";

    JdbcPoolFence(
            String name,
            DataSource source,
            FencedPools pools,
            SpringDataSources spring,
            Supplier<FencingGuardOptions> options) {
        super(name, KnownPools.hasSingleAddress(source));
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

    /** Notes a router that keeps the connections of its targets, which therefore need their fences before each loan. */
    void routesAndShares(Runnable fenceTargets) {
        noteWrapper();
        hasSharingRouter = true;
        beforeLoan = fenceTargets;
        fenceTargets.run();
    }

    /**
     * Notes a source whose contract gives each connection to one borrower.
     *
     * @param ofLoan names the tenant of the running loan, whose schema can differ from others at the same address
     */
    void lendsAlone(Supplier<String> ofLoan) {
        sharing.ruleOut();
        tenant = ofLoan;
    }

    @Override
    public JdbcFencingGuard guard() {
        return guard.get();
    }

    /** Lends a connection in the place of the source's own method, which has no arguments or a login. */
    Connection getConnection(@Nullable Object[] login) throws SQLException {
        WrappedBorrow.serve(source);
        return WrappedBorrow.lent(getConnection(login, true));
    }

    /**
     * @param mayRepeat false for the second try, because a router can renew its targets for each loan
     */
    private Connection getConnection(@Nullable Object[] login, boolean mayRepeat) throws SQLException {
        PoolState state = access().state();
        if (state == PoolState.FENCED && login.length == 0 && isProbeResultFinal()) {
            noteUse();
            return guard().dataSource().getConnection();
        }
        if (state == PoolState.EXCLUDED) {
            return borrow(login);
        }
        List<BoundLease> leases = ThreadLeases.fencedBy(source);
        if (!leases.isEmpty()) {
            pools.noteHolder();
        }
        if (isOneDatabase()) {
            if (leases.isEmpty()) {
                return fenceIfSupported(borrow(login), leases);
            }
            await(pools.setUp(this));
            return fenceIfSupported(borrowForHolder(login), leases);
        }
        beforeLoan.run();
        Connection connection;
        try (WrappedBorrow borrow = WrappedBorrow.begin(source)) {
            connection = leases.isEmpty() ? borrow(login) : borrowFromRouter(login);
            if (borrow.isServed() || (isWrapper() && isFromBelow(connection))) {
                noteWrapper();
                return connection;
            }
        }
        if (mayRepeat && fenceNewTargets.getAsBoolean()) {
            connection.close();
            return getConnection(login, false);
        }
        if (leases.isEmpty()) {
            return fenceIfSupported(connection, leases);
        }
        SharedConnectionDetector.Loan loan = sharing.examine(connection, () -> borrowFromRouter(login));
        return fenceIfSupported(loan.connection(), leases, loan.isShared());
    }

    /** Tells whether a wrapper has deferred a loan, or lends a connection again that a fence below has seen. */
    private boolean isFromBelow(Connection connection) {
        return spring.isDeferred(connection)
                || (hasSharingRouter && DynamicRouter.shares(connection))
                || WrappedBorrow.isFenced(connection);
    }

    private void noteUse() {
        pools.methods()
                .noteUse(() -> ThreadLeases.fencedBy(source).stream()
                        .map(bound -> bound.lease().token())
                        .toList());
    }

    private Connection borrowFromRouter(@Nullable Object[] login) throws SQLException {
        return spring.asWriter(() -> borrowForHolder(login));
    }

    /** Some pools wait without a limit, and the lock would stay taken meanwhile. (G13) */
    private Connection borrowForHolder(@Nullable Object[] login) throws SQLException {
        return guard().dataSource().unwrap(BorrowLimit.class).limit(() -> borrow(login));
    }

    private Connection borrow(@Nullable Object[] login) throws SQLException {
        return login.length == 0 ? source.getConnection() : source.getConnection((String) login[0], (String) login[1]);
    }

    private Connection fenceIfSupported(Connection connection, List<BoundLease> leases) throws SQLException {
        return fenceIfSupported(connection, leases, false);
    }

    /**
     * @param isShared whether the source lends this connection to several borrowers, and ends its transaction itself
     */
    private Connection fenceIfSupported(Connection connection, List<BoundLease> leases, boolean isShared)
            throws SQLException {
        ProbeResult found;
        try {
            found = accessOf(connection, !leases.isEmpty(), isShared);
        } catch (SQLException | RuntimeException e) {
            try (connection) {
                throw e;
            }
        }
        if (leases.isEmpty() && found.state() != PoolState.FENCED) {
            return connection; // the borrower is no holder
        }
        Loan loan = loanFor(found);
        if (loan != Loan.UNFENCED) {
            noteUse();
        }
        return switch (loan) {
            case FENCED -> guard().fenced(connection);
            case AFTER_CATCHING_UP -> afterCatchingUp(connection, found, leases);
            case UNFENCED -> connection;
        };
    }

    private Connection afterCatchingUp(Connection connection, ProbeResult found, List<BoundLease> leases)
            throws SQLException {
        Map<String, FencingToken> tokens = new TreeMap<>();
        leases.forEach(bound -> tokens.put(bound.lease().name(), bound.lease().token()));
        ReplicaConnection replica = new ReplicaConnection(connection, schemaProbe());
        try {
            await(pools.caughtUp(this, found, tokens, replica::shownToken));
        } catch (SQLException | RuntimeException e) {
            replica.giveUp();
            throw e;
        }
        return connection;
    }

    private ProbeResult accessOf(Connection connection, boolean isHolder, boolean isShared) throws SQLException {
        if (!isOneDatabase()) {
            return ofAddress(connection, isHolder, isShared);
        }
        if (isStrict() && access().state().mayChange()) {
            note(ProbeResult.of(JdbcFencingGuard.supports(connection) ? PoolState.FENCED : PoolState.OTHER_PRODUCT));
        }
        if (isProbeResultFinal() || (!isHolder && !(pools.isUsed() && access().state() == PoolState.UNASKED))) {
            return access();
        }
        // Only a fenced pool surely has a driver that can unwrap, and only its sessions are remembered for long.
        Connection session =
                access().state() == PoolState.FENCED ? JdbcConnections.unwrapPhysical(connection) : connection;
        ProbeResult known = recall(session);
        return known != null ? known : learn(session, query(connection, isHolder, false));
    }

    /**
     * JDBC shows the address of a routed connection, so one answer serves all sessions of that database. A borrower
     * without a lock asks only in auto-commit, because any other connection may be in the transaction of a wrapper.
     */
    private ProbeResult ofAddress(Connection connection, boolean isHolder, boolean isShared) throws SQLException {
        if (!isHolder && !pools.isUsed()) {
            return ProbeResult.of(PoolState.UNASKED);
        }
        // No fence can advance inside the transaction in which a provider has prepared its tenant's connection.
        if (spring.isDeferred(connection) || (sharing.isRuledOut() && JdbcSchemaProbe.isInTransaction(connection))) {
            ProbeResult hidden = ProbeResult.of(PoolState.HIDDEN);
            note(hidden);
            return hidden;
        }
        boolean isAutoCommit = sharing.noteMode(connection);
        String address = connection.getMetaData().getURL() + " " + tenant.get();
        ProbeResult known = byAddress.get(address);
        if (known == null && !isHolder && !isAutoCommit) {
            return ProbeResult.of(PoolState.UNASKED);
        }
        if (known == null || (isHolder && known.state().mayChange())) {
            known = query(connection, isHolder, isShared);
            byAddress.put(address, known);
        }
        if (isShared && known.state() == PoolState.FENCED) {
            throw refusal(PoolState.SHARED, null);
        }
        if (access().state() != PoolState.SHARED) {
            note(known);
        }
        return known;
    }

    /** A holder on the main pool fails without the guard's schema, instead of running unfenced. */
    private boolean isStrict() {
        return role() == Role.MAIN && isOneDatabase() && !pools.isInMemory();
    }

    /** A rejected question fails a holder. Any other borrower gets its connection as it would without this library. */
    private ProbeResult query(Connection connection, boolean isHolder, boolean isShared) throws SQLException {
        PoolSetUp.commit(source, connection);
        JdbcSchemaProbe questions = schemaProbe();
        try {
            return questions.access(connection, isShared);
        } catch (SQLException | RuntimeException e) {
            if (!questions.wasRejected(connection)) {
                throw e;
            }
            if (isHolder) {
                throw refusal(PoolState.REJECTS_SQL, e);
            }
            return ProbeResult.of(PoolState.REJECTS_SQL);
        }
    }

    private JdbcSchemaProbe schemaProbe() {
        return new JdbcSchemaProbe(guard().options().replyTimeout());
    }

    /** Lists the reason, unless the pool has worked before, and returns the error of the refused holder. */
    private SQLException refusal(PoolState reason, @Nullable Exception cause) {
        if (reason == PoolState.SHARED || access().state() != PoolState.FENCED) {
            note(ProbeResult.of(reason));
        }
        FencingGuardException refusal = new FencingGuardException(
                FencingGuardException.Kind.PERMANENT,
                "code under a lock cannot use the pool '" + name() + "': " + reason.explanation()
                        + (cause == null
                                ? ""
                                : " (" + FencingGuardException.excerpt(String.valueOf(cause.getMessage())) + ")"),
                cause);
        return new SQLException(refusal.getMessage(), refusal);
    }

    private static void await(Mono<Void> step) throws SQLException {
        try {
            BlockingCalls.awaitUninterruptibly(step);
        } catch (FencingException e) {
            throw new SQLException(e.getMessage(), e);
        }
    }

    @Override
    public Mono<Void> probe() {
        return blocking(() -> {
            try (WrappedBorrow borrow = WrappedBorrow.begin(source);
                    Connection connection = source.getConnection()) {
                if (borrow.isServed() && !isOneDatabase()) {
                    noteWrapper();
                } else if (accessOf(connection, true, false).state() == PoolState.FENCED && isStrict()) {
                    note(new ProbeResult(
                            PoolState.FENCED,
                            false,
                            query(connection, true, false).database()));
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
