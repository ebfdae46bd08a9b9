package io.reactivelock.postgresql;

import static io.reactivelock.postgresql.PostgresFixture.PATIENCE;
import static io.reactivelock.postgresql.PostgresFixture.get;
import static io.reactivelock.postgresql.PostgresFixture.holder;
import static io.reactivelock.postgresql.PostgresFixture.token;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.Result;
import io.reactivelock.Holder;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.Permits;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.ListedPage;
import io.reactivelock.spi.ListedWaiter;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.testservers.PostgresServer;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The cases of the directory that the contracts cannot set up. All tests use the name "a". */
@Tag("full")
class PostgresDirectoryTest {
    private static final Duration HOUR = Duration.ofHours(1);
    private static final Permits ONE_OF_ONE = new Permits(1, 1);

    private final PostgresFixture fixture = new PostgresFixture(PostgresServer.shared());
    private final LockBackend locks = fixture.backend;
    private final LockBackend permits = locks.permits().orElseThrow();
    private final List<LockBackend> both = List.of(locks, permits);
    private final Holder first = holder();

    @AfterEach
    void close() {
        fixture.close();
    }

    @Test
    @DisplayName("O3: a revocation works on a released schema, and its functions respect the stand-in")
    void revokesOnAReleasedSchema() throws IOException {
        fixture.execute("DROP SCHEMA " + fixture.schema + " CASCADE; CREATE SCHEMA " + fixture.schema);
        try (InputStream sql = getClass().getResourceAsStream("/released/reactive_lock-a3dccaf.sql")) {
            fixture.execute(new String(Objects.requireNonNull(sql).readAllBytes(), UTF_8));
        }
        for (LockBackend each : both) {
            String function = each == locks ? "reactive_lock_" : "reactive_lock_permit_";
            String token = "SELECT (" + function + "acquire('a', '%s', 600000, 600000, 'c', 1000, 0, 1, 1))[1]::text";
            Holder waiter = holder();
            fixture.query(token.formatted(first));
            ListedHold hold = revoke(each);

            assertThat(fixture.query(
                            "SELECT count(*)::text FROM " + function + "renew('{a}', '{" + first + "}', '{9}')"))
                    .isEqualTo("0");
            assertThat(fixture.query("SELECT " + function + "release('a', '" + first + "')::text"))
                    .isEqualTo("false");
            assertThat(fixture.query(token.formatted(waiter))).isEqualTo("0");
            assertThat(list(each, null).locks()).extracting(ListedLock::waiting).containsExactly(1L);
            directory(each).release("a", hold).block(PATIENCE);
            assertThat(Long.parseLong(fixture.query(token.formatted(waiter)))).isGreaterThan(hold.token());
        }
    }

    @Test
    @DisplayName("O3: a client that has freed the lock earlier cannot take it back from a stand-in")
    void anEarlierHolderCannotTakeTheLockFromAStandIn() {
        enqueue(locks, first);
        fixture.release("a", first);
        enqueue(fixture.otherBackend(), holder());
        revoke(locks);

        assertThat(fixture.tryAcquire("a", first)).isInstanceOf(AttemptResult.Busy.class);
    }

    @Test
    @DisplayName("O3, C2: an earlier release of the same holder does not answer for a revoked hand-off")
    void anEarlierReleaseDoesNotAnswerForARevokedHandOff() {
        for (LockBackend each : both) {
            Holder between = holder();
            enqueue(each, first);
            enqueue(each, between);
            assertThat(get(each.release("a", first))).isTrue();
            enqueue(each, between);
            enqueue(each, first);
            expire(between);
            enqueue(each, holder()); // hands off to the first holder, and keeps the memory of its release

            assertThat(revoke(each).holder()).isEqualTo(first);
            assertThat(get(each.release("a", first))).isFalse();
        }
    }

    @Test
    @DisplayName("O3: a late release of one revocation leaves a later revocation of the same holder alone")
    void aLateReleaseLeavesALaterRevocationAlone() {
        for (LockBackend each : both) {
            enqueue(each, first);
            ListedHold earlier = revoke(each);
            directory(each).release("a", earlier).block(PATIENCE);
            enqueue(each, first);
            ListedHold later = revoke(each);

            directory(each).release("a", earlier).block(PATIENCE);

            assertThat(inspect(each).holds()).extracting(ListedHold::token).containsExactly(later.token());
        }
    }

    @Test
    @DisplayName("O1, O3: permits show each hold, and a revocation passes on the permits of one")
    void revokesOneOfSeveralHoldsOfPermits() {
        Holder second = holder();
        Holder waiter = holder();
        enqueue(permits, first, new Permits(2, 5));
        enqueue(permits, second, new Permits(3, 5));
        enqueue(permits, waiter, new Permits(2, 5));

        ListedHold hold = revoke(permits);

        ListedLock revoked = inspect(permits);
        assertThat(revoked.limit()).isEqualTo(5);
        assertThat(revoked.holds())
                .extracting(ListedHold::holder, ListedHold::permits)
                .containsExactly(tuple(hold.standIn(), 2), tuple(second, 3));
        assertThat(revoked.firstWaiters()).containsExactly(new ListedWaiter(waiter, null));
        assertThat(directory(locks).inspect("a").block(PATIENCE)).isNull();

        directory(permits).release("a", hold).block(PATIENCE);
        assertThat(inspect(permits).holds()).extracting(ListedHold::holder).containsExactly(second, waiter);
    }

    @Test
    @DisplayName("O3: a holder's new permits can be revoked once the stand-in of its earlier permits has expired")
    void revokesNewPermitsOnceTheEarlierStandInHasExpired() {
        enqueue(permits, first, new Permits(1, 2));
        ListedHold earlier = revoke(permits);
        enqueue(permits, first, new Permits(1, 2));
        Mono<Boolean> again =
                directory(permits).revoke("a", inspect(permits).holds().get(1));

        fails(again, Kind.TRANSIENT, "earlier revocation");
        expire(earlier.standIn());
        assertThat(get(again)).isTrue();
    }

    @Test
    @DisplayName("O2: a step that ends within a name reports all its permits, and the next step starts after it")
    void aStepNeverSplitsThePermitsOfOneName() {
        int holds = DirectorySql.ROWS_PER_STEP + 1;
        fixture.execute("INSERT INTO reactive_lock_limit (name, permits) VALUES ('a', 5000), ('b', 1);"
                + " INSERT INTO reactive_lock_permit (holder, name, permits, token, ends) SELECT gen_random_uuid(),"
                + " CASE n WHEN 0 THEN 'b' ELSE 'a' END, 1, n, now() + interval '1 hour'"
                + " FROM generate_series(0, " + holds + ") AS n");

        ListedPage step = list(permits, null);

        assertThat(step.locks()).extracting(lock -> lock.holds().size()).containsExactly(holds);
        assertThat(list(permits, step.next()).locks())
                .extracting(ListedLock::name)
                .containsExactly("b");
    }

    @Test
    @DisplayName("O1: expired holders and waiters are not shown, and an expired grant cannot be revoked")
    void omitsExpiredHoldersAndWaiters() {
        for (LockBackend each : both) {
            Holder dead = holder();
            Holder alive = holder();
            List.of(first, dead, alive).forEach(holder -> enqueue(each, holder));
            ListedHold hold = inspect(each).holds().get(0);
            expire(first);
            expire(dead);

            assertThat(get(directory(each).revoke("a", hold))).isFalse();
            assertThat(inspect(each))
                    .isEqualTo(new ListedLock("a", 1, List.of(), 1, List.of(new ListedWaiter(alive, null))));
            expire(alive);
            assertThat(list(each, null).locks()).isEmpty();
        }
    }

    @Test
    @DisplayName("O2: names keep the characters that separate the fields of a reply")
    void listsNamesWithSeparatorCharacters() {
        List<String> names = List.of(" a  b ", "\"", "NULL", "\\\",\\", "{,}");
        names.forEach(name -> get(locks.tryAcquire(new AcquireCommand(name, holder(), HOUR, 0, 1))));

        assertThat(list(locks, null).locks()).extracting(ListedLock::name).containsExactlyElementsOf(names);
    }

    @Test
    @DisplayName("O1: the first token dates a grant, unless it is ahead of the server's clock")
    void derivesTheAgeOfAGrantFromItsToken() {
        enqueue(locks, first);
        fixture.execute("UPDATE reactive_lock SET token = token - 3600000000, tokens = 1000000000");
        assertThat(inspect(locks).holds().get(0).heldFor()).isBetween(HOUR, HOUR.plus(PATIENCE));

        fixture.execute("UPDATE reactive_lock SET token = token + 7200000000");
        assertThat(inspect(locks).holds().get(0).heldFor()).isNull();
    }

    @Test
    @DisplayName("O1, O2: a row that never expires fails its inspection, stays unchanged, and does not end a pass")
    void failsToInspectARowThatNeverExpires() {
        enqueue(locks, first);
        ListedHold hold = inspect(locks).holds().get(0);
        fixture.execute("UPDATE reactive_lock SET held_until = 'infinity'");
        get(locks.tryAcquire(new AcquireCommand("b", holder(), HOUR, 0, 1)));

        fails(directory(locks).inspect("a"), Kind.PERMANENT, "never expires");
        assertThat(get(directory(locks).revoke("a", hold))).isFalse();
        assertThat(list(locks, null).locks()).extracting(ListedLock::name).containsExactly("b");
    }

    @Test
    @DisplayName("O3: an open transaction on the rows delays no read, and ends a write as a transient failure")
    void anOpenTransactionFailsWritesButDelaysNoRead() {
        both.forEach(each -> enqueue(each, first));
        List<ListedHold> holds = both.stream().map(this::revoke).toList();
        Connection blocking = get(Mono.from(fixture.factory().create()));
        Flux.from(blocking.createStatement("BEGIN; SELECT FROM reactive_lock, reactive_lock_permit FOR UPDATE")
                        .execute())
                .flatMap(Result::getRowsUpdated)
                .blockLast(PATIENCE);

        assertThat(both).allSatisfy(each -> assertThat(inspect(each).holds()).hasSize(1));
        List<Object> kinds = get(Flux.range(0, 2)
                .flatMap(i -> Flux.<Mono<?>>just(
                        directory(both.get(i)).revoke("a", holds.get(i)),
                        directory(both.get(i)).release("a", holds.get(i))))
                .flatMap(write -> write.cast(Object.class).onErrorResume(Mono::just))
                .collectList());
        Mono.from(blocking.close()).block(PATIENCE);

        assertThat(kinds).extracting("kind").hasSize(4).containsOnly(Kind.TRANSIENT);
        assertThat(get(new PostgresConnections(fixture.pool, fixture.factory(), PATIENCE)
                        .onPool(new SqlCall<>("", "SHOW lock_timeout", List.of(), row -> row.get(0, String.class)))))
                .containsExactly("0");
    }

    @Test
    @DisplayName("O1, O3: a role with SELECT can inspect and list, and needs the clients' rights to revoke")
    void needsSelectToListAndWriteRightsToRevoke() {
        String role = fixture.schema + "_operator";
        String tables = " ON reactive_lock, reactive_lock_waiter, reactive_lock_limit, reactive_lock_permit TO " + role;
        fixture.execute("CREATE ROLE " + role + "; GRANT USAGE ON SCHEMA " + fixture.schema + " TO " + role
                + "; GRANT SELECT" + tables);
        both.forEach(each -> enqueue(each, first));
        List<LockBackend> operators = with("role", role);

        for (LockBackend each : operators) {
            assertThat(list(each, null).locks()).hasSize(1);
            fails(directory(each).revoke("a", inspect(each).holds().get(0)), Kind.PERMANENT, "privilege");
        }
        fixture.execute("GRANT UPDATE, DELETE" + tables);
        for (LockBackend each : operators) {
            directory(each).release("a", revoke(each)).block(PATIENCE);
            assertThat(list(each, null).locks()).isEmpty();
        }
        fixture.execute("DROP OWNED BY " + role + "; DROP ROLE " + role);
    }

    @Test
    @DisplayName("G10, G11: a read-only server may be out of date, so reads fail there as writes do")
    void failsToReadOnAReadOnlyServer() {
        for (LockBackend each : with("default_transaction_read_only", "on")) {
            fails(directory(each).inspect("a").onErrorContinue((e, value) -> {}), Kind.TRANSIENT, "primary");
            fails(directory(each).listing().orElseThrow().list("", null), Kind.TRANSIENT, "primary");
        }
    }

    /** Returns locks and permits whose sessions have this setting. They keep no connection. */
    private List<LockBackend> with(String setting, String value) {
        Map<String, Object> driver = Map.of("options", Map.of(setting, value));
        LockBackend backend = PostgresLockBackend.create(
                        fixture.factory(fixture.server.host(), fixture.server.port(), driver))
                .replyTimeout(PATIENCE);
        return List.of(backend, backend.permits().orElseThrow());
    }

    private AttemptResult enqueue(LockBackend backend, Holder holder) {
        return enqueue(backend, holder, ONE_OF_ONE);
    }

    /** Also prolongs the time to claim a hand-off beyond the backend's maximum, for busy machines. */
    private AttemptResult enqueue(LockBackend backend, Holder holder, Permits count) {
        AcquireCommand command = new AcquireCommand("a", holder, HOUR, 0, 1, count);
        AttemptResult result = get(backend.waitQueue().orElseThrow().enqueue(command, HOUR));
        fixture.execute("UPDATE reactive_lock_waiter SET claim = 3600000;"
                + " UPDATE reactive_lock_permit SET claim = 3600000 WHERE token IS NULL");
        return result;
    }

    private void expire(Holder holder) {
        String past = " = now() - interval '1 s' WHERE holder = '" + holder + "';";
        fixture.execute("UPDATE reactive_lock SET held_until" + past + " UPDATE reactive_lock_waiter SET alive_until"
                + past + " UPDATE reactive_lock_permit SET ends" + past);
    }

    /** Revokes the oldest hold, and returns it. */
    private ListedHold revoke(LockBackend backend) {
        ListedHold hold = inspect(backend).holds().get(0);
        assertThat(get(directory(backend).revoke("a", hold))).isTrue();
        return hold;
    }

    private static ListedLock inspect(LockBackend backend) {
        return get(directory(backend).inspect("a"));
    }

    private static ListedPage list(LockBackend backend, String cursor) {
        return get(directory(backend).listing().orElseThrow().list("", cursor));
    }

    private static LockDirectory directory(LockBackend backend) {
        return backend.directory().orElseThrow();
    }

    private static void fails(Mono<?> call, Kind kind, String words) {
        assertThatThrownBy(() -> call.block(PATIENCE))
                .hasFieldOrPropertyWithValue("kind", kind)
                .hasMessageContaining(words);
    }
}
