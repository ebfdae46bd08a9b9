package io.reactivelock.mysql;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.mysql.MySqlFixture.CHECK;
import static io.reactivelock.mysql.MySqlFixture.LEASE;
import static io.reactivelock.mysql.MySqlFixture.command;
import static io.reactivelock.mysql.MySqlFixture.renewal;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.BlockingCanary;
import io.reactivelock.Holder;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/**
 * Uses r2dbc-mysql, because r2dbc-mariadb reads its version from the class path on an event loop at its first login.
 */
class MySqlBlockingTest implements BlockingCanary {
    @RegisterExtension
    static final MySqlExtension MYSQL = new MySqlExtension();

    @Test
    @DisplayName("G1: nothing blocks, on the pool or on the dedicated connections")
    void nothingBlocks() {
        try (MySqlFixture fixture = new MySqlFixture(MYSQL.server(), MySqlDatabase::r2dbcMysqlUrl)) {
            MySqlLockBackend backend = fixture.otherBackend();
            Holder holder = holder();
            Mono<List<RenewalResult>> cycle = Mono.defer(backend::createSchema)
                    .then(backend.signals().next())
                    .then(backend.enqueue(command("a", holder), CHECK))
                    .then(backend.enqueue(command("a", holder()), CHECK))
                    .then(backend.renew(List.of(renewal("a", holder))).collectList())
                    .delayUntil(renewed -> backend.release("a", holder))
                    .delayUntil(renewed -> backend.close());

            assertThat(get(cycle.subscribeOn(Schedulers.parallel())))
                    .containsExactly(new RenewalResult.Renewed(holder, LEASE));
        }
    }
}
