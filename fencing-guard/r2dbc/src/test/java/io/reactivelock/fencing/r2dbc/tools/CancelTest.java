package io.reactivelock.fencing.r2dbc.tools;

import static io.reactivelock.fencing.r2dbc.Database.PATIENCE;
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
        TransactionLock hasty = TransactionLock.create(
                one, HASTY.replyTimeout(Duration.ofSeconds(5)).lockTimeout(Duration.ofSeconds(2)));
        Connection holder = begin();
        locks.lock(holder, name).block(PATIENCE);
        Disposable waiting = hasty.withLock(name, it -> Mono.empty()).subscribe();
        awaitWaiting(1);
        long pid = database.number("SELECT pid::bigint FROM pg_locks WHERE NOT granted AND locktype = 'advisory'"
                + " AND ((classid::bigint << 32) | objid::bigint) = " + TransactionLock.key(name));
        proxy.holdRequests();
        proxy.connections().get(0).releaseRequests();

        waiting.dispose();

        // The lock timeout ends the statement while the cancel request is still on its way.
        database.await("SELECT count(*) FROM pg_stat_activity WHERE pid = " + pid, 0);
        proxy.heal();
        Database.close(holder);

        assertThat(locks.withLock(name, it -> Mono.just("next")).block(PATIENCE))
                .isEqualTo("next");
    }
}
