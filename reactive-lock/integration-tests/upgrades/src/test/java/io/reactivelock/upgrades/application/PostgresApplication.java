package io.reactivelock.upgrades.application;

import static io.reactivelock.upgrades.application.Scenario.PATIENCE;
import static io.reactivelock.upgrades.application.Scenario.await;

import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.postgresql.RowFence;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.fencing.r2dbc.tools.Once;
import io.reactivelock.postgresql.PostgresLockBackend;
import io.reactivelock.spi.LockBackend;
import java.util.List;
import reactor.core.publisher.Mono;

/** The address is the R2DBC URL of a database with the tables {@code stock} and {@code account}. */
public final class PostgresApplication implements GuardedApplication {
    public static final RowFence ACCOUNTS = RowFence.of("account", "name", "account:");

    private final PostgresLockBackend backend;
    private final R2dbcFencingGuard guard;
    private final Once once;

    public PostgresApplication(List<String> address) {
        ConnectionFactory database = ConnectionFactories.get(address.get(0));
        FencingGuardOptions options = FencingGuardOptions.defaults()
                .replyTimeout(PATIENCE.multipliedBy(2))
                .lockTimeout(PATIENCE)
                .idleInTransactionTimeout(PATIENCE);
        backend = PostgresLockBackend.create(database, database).replyTimeout(PATIENCE);
        guard = R2dbcFencingGuard.create(database, options);
        once = Once.create(database, "billing", options);
    }

    @Override
    public LockBackend backend() {
        return backend;
    }

    @Override
    public R2dbcFencingGuard guard() {
        return guard;
    }

    @Override
    public void createSchema() {
        await(backend.createSchema());
        await(guard.createSchema());
    }

    @Override
    public Mono<Void> write(FencingToken token) {
        return guard.update(Scenario.RESOURCE, token, "UPDATE stock SET amount = $1", statement -> statement.bind(0, 7))
                .then();
    }

    /** Returns the stored result of the operation, or stores and returns this one. */
    public String remember(String operation, String result) {
        return await(once.remember(operation, connection -> Mono.just(result)));
    }

    @Override
    public void writeFences() {
        await(guard.enforce("stock", "name"));
        GuardedApplication.super.writeFences();
        await(guard.advance(Scenario.DELETED, Scenario.FLOOR));
        await(guard.update(
                Scenario.RESOURCE,
                Scenario.FENCE,
                "DELETE FROM fencing_guard WHERE resource = $1",
                statement -> statement.bind(0, Scenario.DELETED)));
        for (String operation : Scenario.OPERATIONS) {
            await(guard.writeOnce(Scenario.RESOURCE, Scenario.FENCE, operation, connection -> Mono.just("done")));
            remember(operation, "first");
        }
        Scenario.report("results");
        await(guard.fenceRows(ACCOUNTS).then(guard.advance(ACCOUNTS, "ada", Scenario.FENCE)));
        Scenario.report("row-fences");
    }
}
