package io.reactivelock.generated.connections;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.IsolationLevel;
import io.r2dbc.spi.Result;
import io.r2dbc.spi.Wrapped;
import io.reactivelock.Lease;
import io.reactivelock.generated.Patience;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** An application with r2dbc-pool, whose connections are checked under a lease. */
final class R2dbcClient implements Client<R2dbcSide> {
    private final Tables tables;
    private final Wrapping wrapping;
    private final OpenConnections opened;
    private final ConnectionPool pool;
    private final FencedFactory fenced;
    private final Set<Object> used = ConcurrentHashMap.newKeySet();
    private final IsolationLevel isolation;
    private final Settings newSession;

    R2dbcClient(Tables tables, Wrapping wrapping, String options) {
        this.tables = tables;
        this.wrapping = wrapping;
        this.opened = new OpenConnections(tables.database().r2dbcFactory(options, tables.opening()));
        this.pool = new ConnectionPool(ConnectionPoolConfiguration.builder(opened)
                .initialSize(0)
                .maxSize(CONNECTIONS)
                .build());
        this.fenced = new FencedFactory(pool, wrapping.options());
        Connection first = await(pool.create());
        this.isolation = first.getTransactionIsolationLevel();
        this.newSession = await(ofSession(first));
        await(Mono.from(first.close()));
    }

    private static <T> T await(Mono<T> reply) {
        return Patience.await("a reply", reply);
    }

    @Override
    public void advance(Lease lease) {
        fenced.advance(lease);
    }

    @Override
    public void run(Lease lease, Program<R2dbcSide> program) throws Exception {
        used.clear();
        Mono<Connection> pooled = pool.create().doOnNext(connection -> used.add(unwrap(connection)));
        program.run(new Lender<>() {
            private final List<R2dbcSide> early = new ArrayList<>();
            private boolean isLocked;

            @Override
            public R2dbcSide borrow(int number) {
                R2dbcSide side = new R2dbcSide(number, await(pooled));
                if (isLocked) {
                    fence(side, lease);
                } else {
                    early.add(side);
                }
                return side;
            }

            // A factory can lend a connection with its open transaction, as Spring's transaction-aware one does.
            @Override
            public void lock(Rest rest) throws Exception {
                isLocked = true;
                for (R2dbcSide side : early) {
                    side.settle();
                    fence(side, lease);
                }
                rest.run();
            }
        });
    }

    private void fence(R2dbcSide side, Lease lease) {
        if (lease != null) {
            side.useUnder(
                    lease,
                    wrapping.isGuard()
                            ? await(fenced.create(lease, Mono.just(side.connection)))
                            : wrapping.control(Connection.class, side.connection, Mono.empty()),
                    wrapping.isGuard());
        }
    }

    private static Object unwrap(Connection pooled) {
        return ((Wrapped<?>) pooled).unwrap();
    }

    @Override
    public List<Returned> recover(boolean commits, boolean asksDriver) {
        List<Connection> all = new ArrayList<>();
        while (all.size() < CONNECTIONS) {
            all.add(await(pool.create()));
        }
        return await(Flux.fromIterable(all)
                .flatMap(connection -> recover(connection, commits, asksDriver).delayUntil(done -> connection.close()))
                .collectList());
    }

    /** These drivers deny auto-commit during a transaction, so the end of one tells both facts apart. */
    private Mono<Returned> recover(Connection connection, boolean commits, boolean asksDriver) {
        boolean wasAutoCommit = connection.isAutoCommit();
        if (wasAutoCommit && !used.contains(unwrap(connection))) {
            return Mono.just(new Returned(false, false, ""));
        }
        // only the driver's own method makes it forget the isolation level of the transaction
        Mono<Void> ofDriver = commits ? Mono.empty() : Mono.defer(() -> Mono.from(connection.rollbackTransaction()));
        Mono<Void> end = wasAutoCommit
                ? Mono.empty()
                : ofDriver.then(Mono.defer(() -> connection.isAutoCommit()
                        ? Mono.empty()
                        : execute(connection, List.of(commits ? "COMMIT" : "ROLLBACK"))));
        return end.then(Mono.defer(() -> {
            boolean isManual = !connection.isAutoCommit();
            return ofSession(connection)
                    .delayUntil(settings -> settings.equals(newSession) && !isManual && !asksDriver
                            ? Mono.empty()
                            : restore(connection))
                    .map(settings -> new Returned(
                            isManual || !settings.isAutoCommit(),
                            !wasAutoCommit && !isManual,
                            settings.othersUnless(newSession)));
        }));
    }

    private Mono<Void> restore(Connection connection) {
        return Flux.concat(
                        Mono.defer(() -> Mono.from(connection.setAutoCommit(true))),
                        // r2dbc-mysql can remember a level for its session that it does not report yet
                        Mono.defer(() -> Mono.from(connection.setTransactionIsolationLevel(isolation))),
                        execute(connection, tables.restoring()))
                .then(ofSession(connection))
                .flatMap(left -> left.equals(newSession)
                        ? Mono.empty()
                        : Mono.error(new IllegalStateException(
                                "the connection keeps " + left + " in place of " + newSession)));
    }

    private Mono<Settings> ofSession(Connection connection) {
        return Flux.defer(() -> connection.createStatement(tables.settings()).execute())
                .concatMap(result -> result.map((row, columns) -> R2dbcSide.describe(row)))
                .single()
                .map(settings -> settings + ", "
                        + connection.getTransactionIsolationLevel().asSql())
                .map(Settings::parse);
    }

    private static Mono<Void> execute(Connection connection, List<String> statements) {
        return Flux.fromIterable(statements)
                .concatMap(sql -> connection.createStatement(sql).execute())
                .concatMap(Result::getRowsUpdated)
                .then();
    }

    @Override
    public void close() {
        opened.closeAll();
        pool.disposeLater().onErrorComplete().subscribe();
    }
}
