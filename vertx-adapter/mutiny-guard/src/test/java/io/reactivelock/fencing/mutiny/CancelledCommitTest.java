package io.reactivelock.fencing.mutiny;

import static io.reactivelock.fencing.mutiny.Shop.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LockRequest;
import io.reactivelock.Waiting;
import io.reactivelock.mutiny.MutinyLockClient;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.PostgresExtension;
import io.smallrye.mutiny.subscription.Cancellable;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.event.spi.EventType;
import org.hibernate.event.spi.PostCommitInsertEventListener;
import org.hibernate.event.spi.PostInsertEvent;
import org.hibernate.persister.entity.EntityPersister;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("full")
class CancelledCommitTest {
    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    private static final LockRequest REQUEST = LockRequest.of("item").leaseTime(Duration.ofMinutes(10));

    @SuppressWarnings("serial") // never serialised
    private record Listener(CompletableFuture<Boolean> heard) implements PostCommitInsertEventListener {
        @Override
        public void onPostInsert(PostInsertEvent event) {
            heard.complete(true);
        }

        @Override
        public void onPostInsertCommitFailed(PostInsertEvent event) {
            heard.complete(false);
        }

        @Override
        public boolean requiresPostCommitHandling(EntityPersister type) {
            return true;
        }
    }

    /** A deferred trigger keeps the COMMIT waiting until the test opens a gate, and then lets it succeed or fail. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theListenersHearTheOutcomeOfACommitThatWasUnderWay(boolean commits) {
        MutinyLockClient locks = MutinyLockClient.create(InMemoryLockBackend.create());
        try (Shop shop = Shop.onPostgres(POSTGRES.server())) {
            await(Shop.send(shop.pool, "CREATE TABLE gate (divisor int)"));
            await(Shop.send(shop.pool, """
                    CREATE FUNCTION wait() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN
                      WHILE NOT EXISTS (SELECT FROM gate) LOOP PERFORM pg_sleep(0.02); END LOOP;
                      PERFORM 1 / divisor FROM gate; RETURN NULL; END'"""));
            await(Shop.send(shop.pool, """
                    CREATE CONSTRAINT TRIGGER wait AFTER INSERT ON item INITIALLY DEFERRED
                    FOR EACH ROW EXECUTE FUNCTION wait()"""));
            CompletableFuture<Boolean> heard = new CompletableFuture<>();
            ((SessionFactoryImplementor) shop.factory.getCache().getSessionFactory())
                    .getEventEngine()
                    .getListenerRegistry()
                    .appendListeners(EventType.POST_COMMIT_INSERT, new Listener(heard));
            Cancellable call = shop.request(() ->
                            shop.sessions.lockAndWrite(locks, REQUEST, session -> session.persist(new Item("fig"))))
                    .subscribe()
                    .with(_ -> {}, heard::completeExceptionally);
            Waiting.waitUntil(() -> shop.number("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'"
                            + " AND query ILIKE '%commit%'")
                    > 0);

            call.cancel();
            await(Shop.send(shop.pool, "INSERT INTO gate VALUES (" + (commits ? 1 : 0) + ")"));

            assertThat(heard).succeedsWithin(Waiting.PATIENCE).isEqualTo(commits);
            assertThat(shop.number("SELECT count(*) FROM item")).isEqualTo(commits ? 1 : 0);
        } finally {
            await(locks.close());
        }
    }
}
