package io.reactivelock.fencing.mutiny;

import static io.reactivelock.fencing.mutiny.Shop.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.ChangesJvm;
import io.reactivelock.LockRequest;
import io.reactivelock.mutiny.MutinyLockClient;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.PostgresExtension;
import io.smallrye.mutiny.Uni;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.test.util.TestLogger;
import reactor.util.Loggers;

@Tag("full")
@ChangesJvm("the loggers")
class OpenSessionTest {
    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    private static final String WARNING = "can deadlock the pool";
    private static final LockRequest REQUEST =
            LockRequest.of("item").waitTime(Duration.ofMinutes(2)).leaseTime(Duration.ofMinutes(10));

    @Test
    void warnsOnceIfTheCallersSessionHoldsAConnection() {
        TestLogger log = new TestLogger();
        Loggers.useCustomLoggers(name -> log);
        MutinyLockClient locks = MutinyLockClient.create(InMemoryLockBackend.create());
        try (Shop shop = Shop.onPostgres(POSTGRES.server())) {
            Uni<Object> write = shop.guard.withLock(
                    locks, REQUEST, lease -> shop.sessions.write(lease, session -> session.find(Item.class, "apple")));

            await(shop.request(() -> shop.factory
                    .withSession(session -> session.find(Item.class, "apple"))
                    .chain(() -> write)));
            assertThat(log.getErrContent()).doesNotContain(WARNING);

            await(shop.request(() -> shop.factory.withSession(session ->
                    session.find(Item.class, "apple").chain(() -> write).chain(() -> write))));
            assertThat(log.getErrContent()).containsOnlyOnce(WARNING).contains("Panache.withSession");
        } finally {
            await(locks.close());
        }
    }
}
