package io.reactivelock.fencing.mutiny;

import static io.reactivelock.fencing.mutiny.Shop.await;
import static io.reactivelock.fencing.mutiny.Stock.request;
import static io.reactivelock.fencing.mutiny.Stock.sell;
import static io.reactivelock.fencing.mutiny.Stock.start;
import static io.reactivelock.fencing.mutiny.Stock.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.mutiny.Stock.Pause;
import io.reactivelock.testservers.PostgresServer;
import io.smallrye.mutiny.Uni;
import io.vertx.mutiny.sqlclient.SqlConnection;
import io.vertx.pgclient.PgConnectOptions;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** The guarantees of {@code lockAndWrite} on PostgreSQL, whose advance travels with {@code BEGIN}. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Execution(ExecutionMode.SAME_THREAD)
abstract class AdvanceAheadContract {
    Stock stock;
    MutinyFencingGuard guard;

    Stock newStock() {
        return new Stock(PostgresServer.shared());
    }

    PgConnectOptions options() {
        return stock.options().setCachePreparedStatements(true);
    }

    @BeforeAll
    void open() {
        stock = newStock();
    }

    /** Each test has its own pool, because some terminate sessions. */
    @BeforeEach
    void connect() {
        guard = stock.guard(options());
    }

    @AfterEach
    void disconnect() {
        stock.closePools();
    }

    @AfterAll
    void close() {
        stock.close();
    }

    @Test
    void commitsTheAdvanceBeforeTheWork() { // E2
        String name = stock.newItem();
        Pause pause = new Pause();
        Uni<Void> call = start(stock.write(guard, name, pause::in));
        pause.awaitSession();

        String advances = stock.advances(name);
        pause.resume();
        await(call);

        assertThat(advances).isEqualTo("off");
    }

    @Test
    void keepsTheFenceLockedDuringTheWork() { // E1
        String name = stock.newItem();
        await(stock.write(guard, name, work -> text(work, "SELECT 1")));
        Pause pause = new Pause();
        Uni<Void> call = start(stock.write(guard, name, pause::in));
        pause.awaitSession();

        String free =
                stock.query("SELECT token FROM fencing_guard WHERE resource = '" + name + "' FOR SHARE SKIP LOCKED");
        pause.resume();
        await(call);

        assertThat(free).isEmpty();
    }

    @Test
    void limitsTheWaitsOfTheWorksTransaction() { // E13
        String settings = await(stock.write(
                guard,
                stock.newItem(),
                work -> text(
                        work,
                        "SELECT name FROM pg_settings WHERE name ~ '^(lock|idle_in_transaction_session)_timeout'"
                                + " AND setting <> '0' ORDER BY name")));

        assertThat(settings).isEqualTo("idle_in_transaction_session_timeout lock_timeout");
    }

    @Test
    void commitsTheWorkSynchronously() { // C14
        String setting = await(stock.write(guard, stock.newItem(), work -> text(work, "SHOW synchronous_commit")));

        assertThat(setting).isEqualTo("on");
    }

    @Test
    void advancesSeveralLocksTheSameWay() { // E2, C14
        String first = stock.newItem();
        String second = stock.newItem();

        String setting = await(guard.lockAllAndWrite(
                stock.locks,
                List.of(request(first), request(second)),
                work -> sell(work, first)
                        .chain(() -> sell(work, second))
                        .chain(() -> text(work, "SHOW synchronous_commit"))));

        assertThat(setting).isEqualTo("on");
        assertThat(List.of(stock.advances(first), stock.advances(second))).containsOnly("off");
        assertThat(List.of(stock.sold(first), stock.sold(second))).containsOnly(1);
    }

    /** The outer lease outlasts the work, and its holder may then read without locking the fence. */
    @Test
    void advancesDurablyInANestedCall() { // A17, C14
        String name = stock.newItem();

        await(stock.locks.withLock(
                request(name),
                outer -> guard.lockAndWrite(stock.locks, request(name).reentrant(), work -> sell(work, name))));

        assertThat(stock.advances(name)).isEqualTo("on");
    }

    @Test
    void aNestedWriteChangesTheEnforcedRowsOfBothLocks() { // E23
        String outer = stock.newItem();
        String inner = stock.newItem();

        await(stock.write(
                guard,
                outer,
                _ -> stock.write(guard, inner, work -> sell(work, outer).chain(() -> sell(work, inner)))));

        assertThat(List.of(stock.sold(outer), stock.sold(inner))).containsOnly(1);
    }

    @Test
    void aNestedWriteStillCommitsAfterTheOuterTransactionHasFailed() { // E23
        String outer = stock.newItem();
        Uni<String> nested = stock.write(guard, stock.newItem(), work -> sell(work, outer));
        Uni<String> call = stock.write(
                guard, outer, work -> text(work, "SELECT 1 / 0").onFailure().recoverWithUni(nested));

        assertThatThrownBy(() -> await(call)).isInstanceOf(FencingGuardException.class);
        assertThat(stock.sold(outer)).isOne();
    }

    @Test
    void rejectsANestedWriteAfterATakeoverOfTheOuterLock() { // E23, D4
        String outer = stock.newItem();
        String inner = stock.newItem();
        Pause pause = new Pause();
        Uni<String> call =
                start(stock.write(guard, outer, work -> pause.in(work).chain(() -> stock.sale(guard, inner))));

        stock.terminate(pause.awaitSession());
        stock.takeOver(outer);
        pause.resume();

        assertThatThrownBy(() -> await(call))
                .isInstanceOfSatisfying(
                        StaleTokenException.class,
                        stale -> assertThat(stale.resource()).isEqualTo(outer));
        assertThat(stock.sold(inner)).isZero();
        assertThat(stock.advances(inner))
                .as("one advance, because a new grant cannot help")
                .isEqualTo("off");
    }

    @Test
    void aTakeoverOfTheOuterLockTerminatesARunningNestedWrite() { // E13, E23
        String outer = stock.newItem();
        String inner = stock.newItem();
        Pause ofOuter = new Pause();
        Pause ofInner = new Pause();
        Uni<Void> nested = stock.write(guard, inner, work -> sell(work, inner).chain(() -> ofInner.in(work)));
        Uni<Void> call =
                start(stock.write(guard, outer, work -> ofOuter.in(work).chain(() -> nested)));
        ofOuter.resume();
        ofInner.awaitSession();

        stock.terminate(ofOuter.awaitSession());
        stock.takeOver(outer);
        ofInner.resume();

        assertThatThrownBy(() -> await(call)).isInstanceOfAny(StaleTokenException.class, FencingGuardException.class);
        assertThat(stock.sold(inner)).isZero();
    }

    @Test
    void failsAsTransientIfTheFenceStaysLocked() { // E4
        String name = stock.newItem();
        MutinyFencingGuard hasty =
                MutinyFencingGuard.create(stock.pool(options()), Shop.PATIENT.lockTimeout(Duration.ofMillis(200)));
        await(stock.sale(hasty, name));
        SqlConnection blocker = stock.connect();
        await(text(blocker, "BEGIN; SELECT FROM fencing_guard WHERE resource = '" + name + "' FOR UPDATE"));

        assertThatThrownBy(() -> await(stock.sale(hasty, name)))
                .hasMessageContaining("an earlier holder's transaction is still open")
                .isInstanceOfSatisfying(
                        FencingGuardException.class, e -> assertThat(e.kind()).isEqualTo(Kind.TRANSIENT));

        await(text(blocker, "ROLLBACK"));
        await(stock.sale(hasty, name));
        assertThat(stock.sold(name)).isEqualTo(2);
    }

    @Test
    void acquiresAgainAboveAHigherFence() { // D4
        String name = stock.newItem();
        stock.takeOver(name);

        await(stock.sale(guard, name));

        assertThat(stock.sold(name)).isOne();
    }

    @Test
    void losesNoUpdateBesideHoldersThatAdvanceSeparately() { // E1
        String name = stock.newItem();
        Function<SqlConnection, Uni<? extends String>> increment =
                work -> text(work, "SELECT sold + 1 FROM item WHERE name = '" + name + "'")
                        .chain(sold -> text(work, "UPDATE item SET sold = " + sold + " WHERE name = '" + name + "'"));
        Uni<?> pair = Uni.join()
                .all(
                        stock.<String>write(guard, name, increment),
                        guard.<String>withLock(stock.locks, request(name), lease -> guard.write(lease, increment)))
                .andFailFast();

        await(Uni.combine().all().unis(Collections.nCopies(10, pair)).discardItems());

        assertThat(stock.sold(name)).isEqualTo(20);
    }
}
