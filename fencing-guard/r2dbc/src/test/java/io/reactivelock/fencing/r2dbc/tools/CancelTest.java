package io.reactivelock.fencing.r2dbc.tools;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.spi.Connection;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.testservers.PostgresExtension;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;

@Tag("full")
class CancelTest extends CancelContract {
    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    CancelTest() {
        super(PostgresToolDatabase.on(POSTGRES.server()));
    }

    @Test
    void closesASessionWithAnUndeliveredCancelRequest() { // T4, G7
        long pid = Mono.usingWhen(
                        one.create(),
                        it -> Database.query(it, "SELECT pg_backend_pid()::bigint")
                                .single(),
                        Connection::close)
                .blockOptional(PATIENCE)
                .orElseThrow();
        TransactionLock hasty = TransactionLock.create(one, HASTY.replyTimeout(Duration.ofSeconds(5)));
        Disposable working = hasty.withLock(name, it -> Database.run(it, database.sleep(600)))
                .subscribe();
        database.await("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep' AND pid = " + pid, 1);
        proxy.holdRequests();
        proxy.connections().get(0).releaseRequests();

        long accepted = proxy.accepted();
        working.dispose();
        proxy.whenAccepted(accepted + 1).block(PATIENCE);

        // The statement ends while the guard's cancel request is still on its way.
        database.execute("SELECT pg_cancel_backend(" + pid + ")");
        database.await("SELECT count(*) FROM pg_stat_activity WHERE pid = " + pid, 0);
        proxy.heal();

        assertThat(locks.withLock(name, it -> Mono.just("next")).block(PATIENCE))
                .isEqualTo("next");
    }
}
