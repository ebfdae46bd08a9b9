package io.reactivelock.pgguard;

import static io.reactivelock.pgguard.MySqlFixture.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.SqlClient;
import io.vertx.sqlclient.Tuple;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Holders take over from each other while writers go on with the token that they saw last. A trigger logs the order of
 * the writes, so a write that commits after a later holder's write shows as a falling token.
 */
@Tag("nightly")
@Timeout(value = 20, unit = TimeUnit.MINUTES) // tens of thousands of writes, on a busy machine
class VertxMySqlStaleWritesTest {
    private static final int STALE_WRITES =
            Integer.getInteger("stale.writes", Boolean.getBoolean("reactivelock.long") ? 5_000 : 1_000);
    private static final int WRITERS = 4;
    private static final String WRITE = "UPDATE stock SET seq = seq + 1, token = ? WHERE id = 1";

    @RegisterExtension
    static final MySqlExtension MYSQL = new MySqlExtension();

    private final MySqlFixture fixture = new MySqlFixture();
    private final MySqlDatabase database = fixture.prepared(MYSQL.server().newDatabase());
    private final AtomicReference<FencingToken> current = new AtomicReference<>(Database.token(1));
    private final AtomicLong stale = new AtomicLong();
    private final AtomicLong accepted = new AtomicLong();
    private final AtomicLong written = new AtomicLong();

    private interface Write {
        Future<?> with(FencingToken token, long round);
    }

    @AfterEach
    void close() {
        fixture.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"REPEATABLE READ", "READ COMMITTED"})
    @DisplayName("E1: no stale write is accepted, and no write commits after a later holder's")
    void noStaleWriteIsAccepted(String isolation) {
        Pool pool = fixture.pool(database, WRITERS + 1, "SET SESSION TRANSACTION ISOLATION LEVEL " + isolation);
        VertxFencingGuard guard = VertxFencingGuard.create(pool);

        fight(isolation, guard, STALE_WRITES, (token, round) -> switch ((int) (round % 3)) {
            case 0 -> guard.update("stock", token, WRITE, Tuple.of(token.value()));
            case 1 -> guard.write("stock", token, tx -> write(tx, token));
            default ->
                pool.withTransaction(tx -> guard.check(tx, "stock", token).compose(done -> write(tx, token)));
        });

        assertThat(accepted).hasValue(0);
        assertThat(fallen()).isZero();
        assertThat(number("SELECT COUNT(*) FROM history"))
                .isEqualTo(written.get())
                .isGreaterThan(100);
    }

    @Test
    @DisplayName("E1: the control without a guard accepts stale writes")
    void theControlAcceptsStaleWrites() {
        Pool pool = fixture.pool(database, WRITERS + 1);

        fight("unguarded", VertxFencingGuard.create(pool), 500, (token, round) -> write(pool, token));

        assertThat(accepted.get()).isPositive();
        assertThat(fallen()).isPositive();
    }

    private void fight(String form, VertxFencingGuard guard, int staleWrites, Write write) {
        MYSQL.server()
                .rootIn(database)
                .execute(
                        "CREATE TABLE stock (id INT PRIMARY KEY, seq BIGINT, token BIGINT)",
                        "INSERT INTO stock VALUES (1, 0, 0)",
                        "CREATE TABLE history (seq BIGINT PRIMARY KEY, token BIGINT)",
                        "CREATE TRIGGER history AFTER UPDATE ON stock FOR EACH ROW"
                                + " INSERT INTO history VALUES (NEW.seq, NEW.token)");
        await(guard.advance("stock", current.get()));
        BooleanSupplier goesOn = () -> stale.get() < staleWrites || written.get() <= 100;

        List<Future<?>> all = new ArrayList<>();
        all.add(repeat(goesOn, () -> takeOver(guard, write)));
        for (int i = 0; i < WRITERS; i++) {
            AtomicLong rounds = new AtomicLong(i);
            AtomicReference<FencingToken> held = new AtomicReference<>(current.get());
            all.add(repeat(goesOn, () -> writeWithOldToken(write, held, rounds.incrementAndGet())));
        }
        Future.all(all).await();

        System.out.printf(
                "Vert.x on %s, %s: %,d stale writes tried, %,d accepted; %,d writes by %,d holders, %,d out of order%n",
                MYSQL.server().description(),
                form,
                stale.get(),
                accepted.get(),
                written.get(),
                current.get().value(),
                fallen());
    }

    private Future<?> takeOver(VertxFencingGuard guard, Write write) {
        FencingToken next = Database.token(current.get().value() + 1);
        return guard.advance("stock", next)
                .andThen(advanced -> current.set(advanced.succeeded() ? next : current.get()))
                .compose(done -> write.with(next, next.value()))
                .map(done -> written.incrementAndGet());
    }

    /** Takes the current token in every fourth round, so that its writes race with the next advance. */
    private Future<?> writeWithOldToken(Write write, AtomicReference<FencingToken> held, long round) {
        if (round % 4 == 0) {
            held.set(current.get());
        }
        FencingToken token = held.get();
        int isStale = token.value() < current.get().value() ? 1 : 0;
        stale.addAndGet(isStale);
        return write.with(token, round)
                .map(done -> written.incrementAndGet() + accepted.addAndGet(isStale))
                .recover(e -> e instanceof StaleTokenException ? Future.succeededFuture() : Future.failedFuture(e));
    }

    private static Future<?> repeat(BooleanSupplier goesOn, Supplier<Future<?>> step) {
        Promise<Void> done = Promise.promise();
        repeat(goesOn, step, done);
        return done.future();
    }

    private static void repeat(BooleanSupplier goesOn, Supplier<Future<?>> step, Promise<Void> done) {
        if (goesOn.getAsBoolean()) {
            step.get().onComplete(result -> repeat(goesOn, step, done), done::fail);
        } else {
            done.complete();
        }
    }

    private static Future<?> write(SqlClient client, FencingToken token) {
        return client.preparedQuery(WRITE).execute(Tuple.of(token.value()));
    }

    private long fallen() {
        return number("SELECT COUNT(*) FROM (SELECT token < LAG(token) OVER (ORDER BY seq) AS fell FROM history)"
                + " AS steps WHERE fell");
    }

    private long number(String sql) {
        return Long.parseLong(database.execute(sql).get(0));
    }
}
