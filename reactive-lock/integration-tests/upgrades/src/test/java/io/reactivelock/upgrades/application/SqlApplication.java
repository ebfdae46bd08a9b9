package io.reactivelock.upgrades.application;

import static io.reactivelock.upgrades.application.Scenario.PATIENCE;
import static io.reactivelock.upgrades.application.Scenario.await;

import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.fencing.r2dbc.tools.Once;
import java.util.List;
import reactor.core.publisher.Mono;

/**
 * A user of a database with the tables {@code stock} and {@code account}. The address is the URL for R2DBC, and then
 * the URI for Vert.x.
 */
public abstract class SqlApplication implements GuardedApplication {
    static final FencingGuardOptions OPTIONS = FencingGuardOptions.defaults()
            .replyTimeout(PATIENCE.multipliedBy(2))
            .lockTimeout(PATIENCE)
            .idleInTransactionTimeout(PATIENCE);

    final ConnectionFactory database;
    private final String vertxUri;
    private final String parameter;
    private final R2dbcFencingGuard guard;
    private final Once once;

    /** @param parameter the database's marker for the first parameter of a statement */
    SqlApplication(List<String> address, String parameter) {
        this.parameter = parameter;
        database = ConnectionFactories.get(address.get(0));
        vertxUri = address.get(1);
        guard = R2dbcFencingGuard.create(database, OPTIONS);
        once = Once.create(database, "billing", OPTIONS);
    }

    /** Leaves no fence of {@link Scenario#DELETED}, and the floor at {@link Scenario#FLOOR}. */
    abstract void writeFloor();

    public String vertxUri() {
        return vertxUri;
    }

    @Override
    public R2dbcFencingGuard guard() {
        return guard;
    }

    @Override
    public Mono<Void> write(FencingToken token) {
        String sql = "UPDATE stock SET amount = " + parameter;
        return guard.update(Scenario.RESOURCE, token, sql, statement -> statement.bind(0, 7))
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
        writeFloor();
        for (String operation : Scenario.OPERATIONS) {
            await(guard.writeOnce(Scenario.RESOURCE, Scenario.FENCE, operation, connection -> Mono.just("done")));
            remember(operation, "first");
        }
        Scenario.report("results");
    }
}
