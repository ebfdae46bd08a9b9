package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.pool.ConnectionPool;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.r2dbc.tools.TransactionLock;
import io.reactivelock.testservers.PostgresCopy;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.TcpProxy;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

@Tag("nightly")
class StandbyTest {
    /** A standby grants advisory locks, but they exclude no other client. */
    @Test
    void aHotStandbyGrantsNoTransactionLock() { // E18, G10
        try (PostgresServer primary = PostgresServer.start()) {
            Database database = Database.create(primary);
            try (PostgresCopy standby = PostgresCopy.standby(primary);
                    TcpProxy endpoint = TcpProxy.to("127.0.0.1", standby.port())) {
                ConnectionPool pool = Database.pool(database.factory(endpoint.host(), endpoint.port()), 1);
                TransactionLock locks = TransactionLock.create(pool);

                GuardContract.assertFails(
                        locks.withLock("name", it -> Mono.empty()), Kind.TRANSIENT, "not the primary");
                GuardContract.assertFails(
                        locks.tryWithLock(List.of("name"), it -> Mono.empty()), Kind.TRANSIENT, "not the primary");

                endpoint.moveTo(primary.host(), primary.port());
                assertThat(locks.withLock("name", it -> Mono.just("held")).block(PATIENCE))
                        .isEqualTo("held");
                pool.close().block(PATIENCE);
            }
        }
    }
}
