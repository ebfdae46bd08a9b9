package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.fencing.r2dbc.FencedPool.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardObserver;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.PgBouncer;
import io.reactivelock.testservers.PgBouncerExtension;
import io.reactivelock.testservers.TcpProxy;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** {@code lockAndWrite} sends its advance, BEGIN and its check as one request with literals. */
@Tag("full")
class OpeningRequestTest extends EntryFixture {
    private static final String OPENING_REQUEST = "(?s)BEGIN .*advance.*; COMMIT; BEGIN; .*lock.*";

    private final ConnectionPool pool = database.pool(1);
    private final R2dbcFencingGuard guard =
            R2dbcFencingGuard.create(pool, PATIENT.idleInTransactionTimeout(Duration.ofHours(1)));
    private final LockClient locks = LockClient.create(InMemoryLockBackend.create());

    /** Each test upgrades the schema itself. A trigger records the request that has last written a fence. */
    @Override
    void install() {
        GuardVersion.SIXTH.start(database);
        database.execute("""
                CREATE TABLE request AS SELECT '' AS sql, '' AS isolation;
                CREATE FUNCTION record() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT
                    AS $$BEGIN
                        UPDATE request SET sql = current_query(), isolation = current_setting('transaction_isolation');
                        RETURN NULL;
                    END$$;
                CREATE TRIGGER record AFTER INSERT OR UPDATE ON fencing_guard EXECUTE FUNCTION record()""");
    }

    @AfterEach
    void close() {
        locks.close().then(pool.disposeLater()).block(PATIENCE);
    }

    @ParameterizedTest
    @CsvSource({"PREVIOUS, 77, 30", "CURRENT, 77, 30", "CURRENT, 7, 7"})
    void noSettingOutlastsTheTransaction(GuardVersion after, int own, String during) { // E13
        String settings = "SELECT string_agg(name || '=' || setting, ' ' ORDER BY name) FROM pg_settings"
                + " WHERE name ~ 'keepalives|timeout'";
        unlocked(connection ->
                Database.run(connection, "SET tcp_keepalives_idle = " + own).thenReturn(""));
        String original = unlocked(connection -> text(connection, settings));

        GuardVersion.CURRENT.start(database);
        assertThat(locked("c", "SHOW tcp_keepalives_idle")).isEqualTo(during);
        after.start(database);
        assertThat(locked("c", "SHOW tcp_keepalives_idle")).isEqualTo(during);
        assertThat(locked("c", "SHOW tcp_keepalives_idle")).isEqualTo(during);

        assertThat(unlocked(connection -> text(connection, settings))).isEqualTo(original);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anyNameStaysALiteral(boolean isLax) { // E5
        String conforming = isLax ? database.laxestConformingStrings() : "on";
        GuardVersion.CURRENT.start(database);
        locked("c", "SELECT set_config('standard_conforming_strings', '" + conforming + "', false)");
        locked("c", UNITS);

        for (String name : List.of(
                "it's",
                "back\\",
                "\\'",
                "a'); COMMIT; --",
                "--",
                "/*",
                "$1",
                "$$",
                "\"?",
                "é€😀",
                "fencing_guard",
                "12")) {
            assertThat(locked(name, "SELECT sql FROM request")).matches(OPENING_REQUEST);
            assertThat(guard.highestToken(name).blockOptional(PATIENCE))
                    .as(name)
                    .isPresent();
        }
    }

    @ParameterizedTest
    @CsvSource({"10min, true", "10h, false"})
    void keepsOnlyAShorterIdleTimeoutOfTheSession(String own, boolean isKept) { // E13
        GuardVersion.CURRENT.start(database);
        unlocked(connection ->
                text(connection, "SELECT set_config('idle_in_transaction_session_timeout', '" + own + "', false)"));

        assertThat(locked("c", "SHOW idle_in_transaction_session_timeout").equals(own))
                .isEqualTo(isKept);
        assertThat(locked("c", "SELECT sql FROM request")).matches(OPENING_REQUEST);
    }

    @Test
    void aNewFenceStartsAboveTheFloor() { // E19
        GuardVersion.CURRENT.start(database);
        long floor = 4_000_000_000_000_000_000L;
        database.execute("SELECT fencing_guard_raise(" + floor + ")");

        String token = locked("c", "SELECT token FROM fencing_guard WHERE resource = 'c'");

        assertThat(Long.parseLong(token)).isGreaterThan(floor);
    }

    @Test
    void onlyTheWorkRunsAtTheIsolationLevelOfTheSession() { // E7
        GuardVersion.CURRENT.start(database);
        unlocked(connection ->
                text(connection, "SELECT set_config('default_transaction_isolation', 'repeatable read', false)"));

        assertThat(locked("c", "SELECT isolation || ', ' || current_setting('transaction_isolation') FROM request"))
                .isEqualTo("read committed, repeatable read");
    }

    @Test
    void rejectsAStaleHolderBeforeItsWorkIfAProxyDropsNotices() throws IOException { // E1
        try (NoticeDroppingProxy proxy = new NoticeDroppingProxy(database.server())) {
            ConnectionFactory proxied = database.factory(proxy.host(), proxy.port());
            rejectsAStaleHolderBeforeItsWork(proxied);

            assertThat(open(proxied).ask("DO 'BEGIN RAISE INFO ''control''; END'"))
                    .isEqualTo(Terminal.OK);
            assertThat(proxy.dropped()).isPositive();
        }
    }

    @Test
    @ExtendWith(PgBouncerExtension.class)
    void rejectsAStaleHolderBeforeItsWorkBehindPgBouncer() { // E1
        try (PgBouncer bouncer = PgBouncer.start(database.server(), database.schema(), "transaction")) {
            rejectsAStaleHolderBeforeItsWork(
                    database.factory("127.0.0.1", bouncer.port(), Map.of("preparedStatementCacheQueries", 0)));
        }
    }

    private void rejectsAStaleHolderBeforeItsWork(ConnectionFactory route) {
        GuardVersion.CURRENT.start(database);
        ConnectionPool routed = Database.pool(route, 1);
        R2dbcFencingGuard withoutRetry = R2dbcFencingGuard.create(routed, PATIENT.grants(1));
        try {
            assertThat(locked(withoutRetry, "c", "SELECT sql FROM request")).matches(OPENING_REQUEST);
            fenceAbove("c");
            AtomicBoolean hasRun = new AtomicBoolean();
            Mono<Void> call = withoutRetry.lockAndWrite(
                    locks, request("c"), connection -> Mono.fromRunnable(() -> hasRun.set(true)));

            assertThatThrownBy(() -> call.block(PATIENCE)).isInstanceOf(StaleTokenException.class);
            assertThat(hasRun).isFalse();
        } finally {
            routed.disposeLater().block(PATIENCE);
        }
    }

    /** An advance of its own could arrive after a crash, and repeat the unflushed one of the first transaction. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aConcurrentTransactionWaitsForItAndAdvancesOnlyIfItFails(boolean fails) { // E2
        GuardVersion.CURRENT.start(database);
        AtomicInteger advances = new AtomicInteger();
        FencedPool fenced = FencedPool.of(database.factory(), PATIENT.observer(new FencingGuardObserver() {
            @Override
            public void advanced(String resource, FencingToken token, Duration took) {
                advances.incrementAndGet();
            }
        }));
        fenced.guard().verifySchema().block(PATIENCE);
        Lease lease = fenced.acquire(locks, request("a").tokenAbove(10));
        Connection one = get(fenced.connect(lease));
        Connection other = get(fenced.connect(lease));
        Terminal earlier = open();
        earlier.ask("BEGIN", check(10));
        Function<Connection, Mono<Void>> sale = connection -> Database.run(connection, SELL);
        Mono<Void> first = GuardContract.start(FencedPool.transaction(one, sale));
        database.awaitBlocked("advance", 1);
        String blocked = " FROM pg_stat_activity WHERE " + earlier.pid() + " = ANY (pg_blocking_pids(pid))";
        long opening = database.number("SELECT pid::bigint" + blocked);

        Mono<Void> second = GuardContract.start(FencedPool.transaction(other, sale));
        if (fails) {
            database.execute("SELECT pg_cancel_backend(" + opening + ")");
            GuardContract.assertFails(first, FencingGuardException.Kind.TRANSIENT);
        }
        earlier.ask("COMMIT");

        (fails ? second : first.then(second)).block(PATIENCE);
        assertThat(advances).hasValue(1);
        assertThat(earlier.ask(UNITS)).isEqualTo(fails ? "99" : "98");
        Database.close(one, other);
    }

    /** The driver still reports auto-commit, because the reply to the earlier borrower has not arrived. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void commitsNoWriteOfAnEarlierBorrower(boolean hasAdvance) { // E5
        GuardVersion.CURRENT.start(database);
        try (TcpProxy link = TcpProxy.to(database.host(), database.port())) {
            ConnectionPool one = Database.pool(database.factory(link.host(), link.port()), 1);
            R2dbcFencingGuard borrowing = R2dbcFencingGuard.create(one, PATIENT);
            Lease outer = get(locks.acquire(request("outer")).delayUntil(it -> borrowing.advance("outer", it.token())));
            Mono<String> call = hasAdvance
                    ? borrowing.lockAndWrite(locks, request("c"), connection -> text(connection, UNITS))
                    : borrowing.write("b", token(10), connection -> text(connection, UNITS));
            call.contextWrite(outer::putInto).block(PATIENCE);
            Connection careless = get(one.create());
            link.holdReplies();
            long replied = link.replyBytes();
            GuardContract.start(Database.run(careless, "BEGIN; " + SELL));
            link.whenReplyBytes(replied + 1).block(PATIENCE);
            GuardContract.start(Mono.from(careless.close()));
            long requested = link.requestBytes();

            Mono<String> units = GuardContract.start(call.contextWrite(outer::putInto));
            link.whenRequestBytes(requested + 1).block(PATIENCE);
            link.releaseReplies();

            assertThat(get(units)).isEqualTo("100");
            assertThat(open().ask(UNITS)).isEqualTo("100");
            one.disposeLater().block(PATIENCE);
        }
    }

    @Test
    void explainsAMissingSchema() {
        unlocked(connection -> text(connection, "SELECT set_config('search_path', '', false)"));

        assertThatThrownBy(() -> locked("c", UNITS)).hasMessageContaining("createSchema()");
    }

    private void fenceAbove(String name) {
        database.execute("UPDATE fencing_guard SET token = token + 1000000000000 WHERE resource = '" + name + "'");
    }

    private String locked(String name, String query) {
        return locked(guard, name, query);
    }

    private String locked(R2dbcFencingGuard used, String name, String query) {
        return used.lockAndWrite(locks, request(name), connection -> text(connection, query))
                .blockOptional(PATIENCE)
                .orElseThrow();
    }

    private String unlocked(Function<Connection, Mono<String>> work) {
        return Mono.usingWhen(pool.create(), work, Connection::close)
                .blockOptional(PATIENCE)
                .orElseThrow();
    }

    private static Mono<String> text(Connection connection, String query) {
        return Flux.from(connection.createStatement(query).execute())
                .concatMap(result -> result.map(row -> String.valueOf(row.get(0))))
                .single();
    }
}
