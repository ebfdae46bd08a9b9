package io.reactivelock.pgguard;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.pgguard.VertxFencingSubject.mono;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.testservers.PgBouncer;
import io.reactivelock.testservers.PgBouncerExtension;
import io.reactivelock.testservers.PostgresExtension;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.pgclient.PgBuilder;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.PoolOptions;
import io.vertx.sqlclient.Tuple;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Flux;

@Tag("full")
class VertxPoolerTest {
    private static final int CLIENTS = 16;
    private static final String INSERT = "INSERT INTO log (resource) VALUES ($1)";

    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    @RegisterExtension
    static final PgBouncerExtension BOUNCER = new PgBouncerExtension();

    @Test
    void transactionPoolingWorksWithTheDocumentedOption() {
        Database database = Database.create(POSTGRES.server());
        Vertx vertx = Vertx.vertx();
        try (PgBouncer bouncer = PgBouncer.start(POSTGRES.server(), database.schema(), "transaction")) {
            Pool pool = PgBuilder.pool()
                    .with(new PoolOptions().setMaxSize(CLIENTS))
                    .connectingTo(VertxFencingSubject.options(database, "127.0.0.1", bouncer.port())
                            .setCachePreparedStatements(false)
                            .setUseLayer7Proxy(true))
                    .using(vertx)
                    .build();
            VertxFencingGuard guard = VertxFencingGuard.create(
                    pool, FencingGuardOptions.defaults().replyTimeout(PATIENCE));

            Flux.range(0, 50)
                    .flatMap(i -> mono(() -> writeTwice(guard, "order:" + i)), CLIENTS)
                    .blockLast(PATIENCE);

            assertThat(database.numbers("SELECT count(*) FROM log GROUP BY resource"))
                    .hasSize(50)
                    .containsOnly(2L);
        } finally {
            vertx.close().await();
        }
    }

    private static Future<?> writeTwice(VertxFencingGuard guard, String resource) {
        FencingToken token = Database.token(33);
        return guard.advance(resource, token)
                .compose(done -> guard.update(resource, token, INSERT, Tuple.of(resource)))
                .compose(done -> guard.write(
                        resource, token, it -> it.preparedQuery(INSERT).execute(Tuple.of(resource))));
    }
}
