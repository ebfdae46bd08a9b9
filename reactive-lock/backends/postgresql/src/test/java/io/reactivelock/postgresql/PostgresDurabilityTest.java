package io.reactivelock.postgresql;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.postgresql.PostgresFixture.command;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.Result;
import io.reactivelock.Holder;
import io.reactivelock.testservers.PostgresServer;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Checks which commits wait for the disk. A deferred trigger records {@code synchronous_commit} at each commit. */
@Tag("full")
class PostgresDurabilityTest {
    private final PostgresFixture fixture = new PostgresFixture(PostgresServer.shared());

    /** All calls share one session, so a setting that outlasts its call shows in the next one. */
    private final ConnectionPool pool = PostgresFixture.pool(fixture.factory(), 1);

    private final PostgresLockBackend backend = PostgresLockBackend.create(pool).replyTimeout(PATIENCE);
    private final Holder first = holder();

    @BeforeEach
    void takeTheLock() {
        fixture.execute("CREATE TABLE commits (id bigint PRIMARY KEY, mode text);"
                + " CREATE FUNCTION note_commit() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN"
                + " INSERT INTO commits VALUES (txid_current(), current_setting('synchronous_commit'))"
                + " ON CONFLICT DO NOTHING; RETURN NULL; END $$;"
                + " CREATE CONSTRAINT TRIGGER note_commit AFTER INSERT OR UPDATE ON reactive_lock"
                + " INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION note_commit()");
        get(backend.tryAcquire(command("a", first)));
    }

    @AfterEach
    void close() {
        backend.close().then(pool.close()).block(PATIENCE);
        fixture.close();
    }

    @Test
    @DisplayName("C14: a release without waiters does not wait for the disk, and the session's next grant does")
    void onlyTheReleaseSkipsTheWait() {
        assertThat(get(backend.release("a", first))).isTrue();
        get(backend.tryAcquire(command("a", holder())));

        assertThat(commits()).isEqualTo("on off on");
    }

    @Test
    @DisplayName("C14: a hand-off waits for the disk")
    void aHandOffIsDurable() {
        get(backend.enqueue(command("a", holder()), PATIENCE));

        assertThat(get(backend.release("a", first))).isTrue();

        assertThat(commits()).isEqualTo("on on on");
    }

    @Test
    @DisplayName("C14: a hand-off waits for the disk if its waiter joined while the release waited for the row")
    void aHandOffToALateWaiterIsDurable() {
        Connection waiter = get(Mono.from(fixture.factory().create()));
        run(waiter, "BEGIN; SELECT reactive_lock_acquire_5('a', '" + holder() + "', 600000, 600000, 'c', 1, 0, 1)");
        CompletableFuture<Boolean> released = backend.release("a", first).toFuture();
        waitUntil(
                "the release waits",
                () -> fixture.query("SELECT count(*) FROM pg_locks"
                                + " WHERE locktype = 'tuple' AND relation = 'reactive_lock'::regclass")
                        .equals("1"));
        run(waiter, "COMMIT");
        Mono.from(waiter.close()).block(PATIENCE);

        assertThat(get(Mono.fromFuture(released))).isTrue();
        assertThat(commits()).isEqualTo("on on on");
    }

    private static void run(Connection connection, String sql) {
        Flux.from(connection.createStatement(sql).execute())
                .flatMap(Result::getRowsUpdated)
                .blockLast(PATIENCE);
    }

    private String commits() {
        return fixture.query("SELECT string_agg(mode, ' ' ORDER BY id) FROM commits");
    }
}
