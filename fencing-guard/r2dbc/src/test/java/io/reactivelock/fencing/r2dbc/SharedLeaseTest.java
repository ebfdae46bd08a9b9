package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.fencing.r2dbc.GuardContract.assertFails;
import static io.reactivelock.fencing.r2dbc.GuardContract.assertStale;
import static io.reactivelock.fencing.r2dbc.GuardContract.blocking;
import static io.reactivelock.fencing.r2dbc.Terminal.OK;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.spi.Connection;
import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

/**
 * A permit or a read lock never advances, and passes unless a writer's fence is above its token. The resource {@code a}
 * has a fence below all readers, and {@code new} has none. (E23)
 */
@Tag("full")
class SharedLeaseTest extends EntryFixture {
    private final LockClient locks = LockClient.create(InMemoryLockBackend.create());
    private final FencedPool pool = FencedPool.of(database.factory());

    enum Form {
        WRITE,
        WRITE_ONCE,
        CHECK,
        FENCED_TRANSACTION
    }

    @AfterEach
    void close() {
        locks.close().block(PATIENCE);
    }

    @ParameterizedTest
    @EnumSource
    void readersShareTheResourceAndLeaveNoFence(Form form) {
        Lease first = reader(pool, "new");
        Lease second = reader(pool, "new");

        run(form, pool, first, it -> run(form, pool, second, this::sell).then(sell(it)))
                .block(PATIENCE);

        assertThat(units()).isEqualTo(98);
        assertThat(database.highest("new")).isZero();
    }

    @ParameterizedTest
    @EnumSource
    void aRejectionRaisesTheNextTokenOfTheClient(Form form) { // D4
        Lease overtaken = reader(pool, "a");
        long fence = overtaken.token().value() + 1_000_000_000_000L;
        database.execute(advance(fence));

        assertStale(run(form, pool, overtaken, this::sell), fence);
        assertThat(units()).isEqualTo(100);
        overtaken.release().block(PATIENCE);

        run(form, pool, reader(pool, "a"), this::sell).block(PATIENCE);
        assertThat(units()).isEqualTo(99);
        assertThat(database.highest("a")).isEqualTo(fence);
    }

    @ParameterizedTest
    @CsvSource({
        "WRITE, new, could not serialize",
        "WRITE, a, could not serialize",
        "FENCED_TRANSACTION, new, is stale",
        "FENCED_TRANSACTION, a, is stale"
    })
    void aSnapshotDoesNotHideTheFenceOfALaterWriter(Form form, String name, String reason) { // E7
        FencedPool repeatable =
                FencedPool.of(database.factory(Map.of("options", Map.of(GuardDatabase.ISOLATION, "repeatable read"))));
        Lease reader = reader(repeatable, name);
        run(form, repeatable, reader, this::sell).block(PATIENCE);
        Mono<Void> writer = blocking(() -> database.execute(advance(name, above(reader))));

        Throwable error = GuardContract.failure(run(
                form,
                repeatable,
                reader,
                it -> Database.run(it, UNITS).then(writer).then(sell(it))));

        assertThat(error).hasMessageContaining(reason);
        assertThat(units()).isEqualTo(99);
        assertStale(run(form, repeatable, reader, this::sell), above(reader));
    }

    /** The writer's role cannot terminate the reader, so the commit may take any time. */
    @ParameterizedTest
    @ValueSource(strings = {"new", "a"})
    void aWriterWaitsForAReaderThatHasPassedItsCheck(String name) { // E1
        Lease reader = reader(pool, name);
        Connection checked = database.begin("READ COMMITTED");
        pool.guard().check(checked, name, reader.token()).then(sell(checked)).block(PATIENCE);

        Mono<String> read = blocked(open(), advance(name, above(reader)), UNITS);
        Database.run(checked, "COMMIT").block(PATIENCE);

        assertThat(read.block(PATIENCE)).isEqualTo("99");
        Database.close(checked);
    }

    /** An instance of the previous release restores its own routines when it starts. */
    @ParameterizedTest
    @CsvSource({"CURRENT, false", "CURRENT, true", "PREVIOUS, false", "PREVIOUS, true"})
    void aReaderWaitsForTheUncommittedFirstFenceOfAWriter(GuardVersion lastStarted, boolean isBulk) { // E1
        lastStarted.start(database);
        Lease reader = reader(pool, "new");
        Terminal writer = open();
        writer.ask("BEGIN", isBulk ? tryAdvance("new", above(reader)) : advance("new", above(reader)));

        Mono<Void> sale = GuardContract.start(run(Form.WRITE, pool, reader, this::sell));
        Mono.firstWithSignal(sale, blocking(() -> database.awaitBlocked("fencing_guard_share", 1)))
                .block(PATIENCE);
        assertThat(writer.ask("COMMIT")).isEqualTo(OK);

        assertStale(sale, above(reader));
        assertThat(units()).isEqualTo(100);
    }

    @Test
    void writeOnceRunsOnceForAllReadersAndStoresNoIdOfARejectedOne() {
        R2dbcFencingGuard guard = pool.guard();
        Lease first = reader(pool, "new");
        Lease second = reader(pool, "new");

        guard.writeOnce("new", second.token(), "pay", this::sell)
                .then(guard.writeOnce("new", first.token(), "pay", this::sell))
                .block(PATIENCE);
        database.execute(advance("new", above(second)));
        assertStale(guard.writeOnce("new", first.token(), "refund", this::sell), above(second));

        assertThat(units()).isEqualTo(99);
        assertThat(database.number("SELECT count(*) FROM fencing_guard_operation"))
                .isOne();
    }

    @Test
    void checkRejectsAutoCommit() { // E5
        Connection connection = database.connect();

        assertFails(pool.guard().check(connection, "new", reader(pool, "new").token()), Kind.PERMANENT, "auto-commit");

        Database.close(connection);
    }

    @Test
    void checkOfSeveralChecksAPermitBesideALock() {
        Lease reader = reader(pool, "new");
        Function<FencingToken, Mono<Void>> sale = ofLock ->
                pool.afterCheck(it -> pool.guard().check(it, Map.of("new", reader.token(), "a", ofLock)), this::sell);

        sale.apply(token(10)).block(PATIENCE);
        assertStale(sale.apply(token(9)), 10);
        database.execute(advance("new", above(reader)));
        assertStale(sale.apply(token(10)), above(reader));

        assertThat(units()).isEqualTo(99);
    }

    private Lease reader(FencedPool through, String name) {
        return through.acquire(locks, FencedPool.request(name).permits(1, 4).tokenAbove(10));
    }

    private static Mono<Void> run(Form form, FencedPool through, Lease reader, Function<Connection, Mono<Void>> work) {
        R2dbcFencingGuard guard = through.guard();
        Mono<Void> call = switch (form) {
            case WRITE -> guard.write(work);
            case WRITE_ONCE -> guard.writeOnce(Database.resource(), work);
            case CHECK -> through.afterCheck(guard::check, work);
            case FENCED_TRANSACTION -> through.inTransaction(reader, work);
        };
        return call.contextWrite(reader::putInto);
    }

    private Mono<Void> sell(Connection connection) {
        return Database.run(connection, SELL);
    }

    private static long above(Lease reader) {
        return reader.token().value() + 1;
    }

    private long units() {
        return database.number("SELECT units::bigint FROM item WHERE sku = 'a'");
    }
}
