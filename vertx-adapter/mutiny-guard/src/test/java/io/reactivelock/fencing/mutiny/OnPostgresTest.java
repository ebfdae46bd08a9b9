package io.reactivelock.fencing.mutiny;

import static io.reactivelock.fencing.mutiny.Shop.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.fencing.internal.mysql.MySqlErrors;
import io.reactivelock.fencing.internal.session.FenceErrors;
import io.reactivelock.pgguard.internal.ClientPool;
import io.reactivelock.testservers.PostgresExtension;
import io.smallrye.mutiny.Uni;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("full")
class OnPostgresTest extends MutinyGuardContract {
    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    @SuppressWarnings("NullAway.Init")
    static Shop application;

    OnPostgresTest() {
        super(application);
    }

    @BeforeAll
    static void start() {
        application = Shop.onPostgres(POSTGRES.server());
    }

    @AfterAll
    static void stop() {
        application.close();
    }

    /** A connection can close just after the guard has found it open. Vert.x 4 and 5 then fail with different types. */
    @Test
    void takesAStatementOnAClosedConnectionForALoss() { // E9
        ClientPool client = new ClientPool(application.pool.getDelegate(), false);
        Promise<Void> closed = Promise.promise();
        Future<Throwable> refusal = client.pool()
                .withConnection(connection -> connection
                        .closeHandler(nothing -> closed.tryComplete())
                        .query("SELECT pg_terminate_backend(pg_backend_pid())")
                        .execute()
                        .transform(ended -> closed.future())
                        .compose(nothing -> connection.query("SELECT 1").execute())
                        .transform(reply -> Future.succeededFuture(reply.cause())));

        Throwable error = await(Uni.createFrom().completionStage(refusal.toCompletionStage()));

        assertThat(client.state(error)).as("%s", error).isEqualTo(FenceErrors.LOST);
        assertThat(client.number(error)).isEqualTo(MySqlErrors.LOST);
    }
}
