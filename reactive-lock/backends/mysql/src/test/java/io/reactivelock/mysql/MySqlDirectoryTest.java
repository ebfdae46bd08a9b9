package io.reactivelock.mysql;

import static io.reactivelock.Answers.assertFails;
import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.mysql.MySqlFixture.literal;
import static io.reactivelock.mysql.MySqlValues.NOW;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Holder;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.SqlDirectoryContract;
import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.ListedPage;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlServer;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The cases of the directory that the contracts cannot set up. Most tests use the name "a". */
@Tag("nightly")
class MySqlDirectoryTest extends SqlDirectoryContract {
    @RegisterExtension
    static final MySqlExtension MYSQL = new MySqlExtension();

    @AutoClose
    private final MySqlFixture fixture = new MySqlFixture(MYSQL.server());

    @Test
    @DisplayName("O2: a step over free locks is bounded, and the longest name can be a prefix and a cursor")
    void boundsAStepOverFreeLocksAndAcceptsTheLongestName() {
        String stem = "b".repeat(508);
        fixture.execute(IntStream.range(1_000, 1_000 + DirectorySql.ROWS_PER_STEP)
                .mapToObj(n -> "('" + stem + n + "')")
                .collect(Collectors.joining(", ", "INSERT INTO reactive_lock (name) VALUES ", "")));
        String held = stem + 9_999;
        fixture.tryAcquire(held, first);

        ListedPage step = list(locks, null);

        assertThat(step.locks()).isEmpty();
        assertThat(step.next()).hasSize(512);
        assertThat(list(locks, step.next()).locks())
                .extracting(ListedLock::name)
                .containsExactly(held);
        assertThat(get(directory(locks).listing().orElseThrow().list(held, null))
                        .locks())
                .hasSize(1);
    }

    @Test
    @DisplayName("O3: a revocation tells the holder's client of the loss, long before its next renewal")
    void ringsTheHolder() {
        for (LockBackend each : both) {
            CompletableFuture<Holder> loss =
                    each.lossSignals().orElseThrow().losses().next().toFuture();
            Holder revoked = holder();
            enqueue(each, revoked);

            revoke(each);

            assertThat(loss).succeedsWithin(PATIENCE).isEqualTo(revoked);
        }
    }

    @Test
    @DisplayName("O1: an open transaction on the rows delays no read")
    void anOpenTransactionDelaysNoRead() throws SQLException {
        both.forEach(each -> enqueue(each, first));
        try (Connection blocking = fixture.database.connect();
                Statement statement = blocking.createStatement()) {
            blocking.setAutoCommit(false);
            statement.execute("SELECT 1 FROM reactive_lock, reactive_lock_permit, reactive_lock_limit FOR UPDATE");

            for (LockBackend each : both) {
                assertThat(inspect(each).holds()).hasSize(1);
                assertThat(list(each, null).locks()).hasSize(1);
            }
        }
    }

    @Test
    @DisplayName("O1, O3: a user with SELECT can inspect and list, and needs the clients' rights to revoke")
    void needsSelectToListAndWriteRightsToRevoke() {
        both.forEach(each -> enqueue(each, first));

        for (LockBackend each : withRights("SELECT")) {
            assertThat(list(each, null).locks()).hasSize(1);
            assertFails(directory(each).revoke("a", inspect(each).holds().get(0)), Kind.PERMANENT, "privilege");
        }
        for (LockBackend each : withRights("SELECT, INSERT, UPDATE, DELETE, EXECUTE")) {
            directory(each).release("a", revoke(each)).block(PATIENCE);
            assertThat(list(each, null).locks()).isEmpty();
        }
    }

    @Test
    @DisplayName("G10, G11: a read-only server may be out of date, so reads fail there as writes do")
    void failsToReadOnAReadOnlyServer() {
        MYSQL.server().flavour().missingExecutable().ifPresent(Assumptions::abort);
        try (MySqlServer own = MySqlServer.start();
                MySqlFixture replica = new MySqlFixture(own)) {
            own.root().execute("SET GLOBAL read_only = ON");
            for (LockBackend each :
                    List.of(replica.backend, replica.backend.permits().orElseThrow())) {
                assertFails(directory(each).inspect("a").onErrorContinue((e, value) -> {}), Kind.TRANSIENT, "primary");
                assertFails(directory(each).listing().orElseThrow().list("", null), Kind.TRANSIENT, "primary");
            }
        }
    }

    private List<LockBackend> withRights(String rights) {
        LockBackend backend = fixture.backendOn(fixture.server.newUser(fixture.database, rights));
        return List.of(backend.permits().orElseThrow(), backend);
    }

    @Override
    protected LockBackend backend() {
        return fixture.backend;
    }

    @Override
    protected LockBackend otherBackend() {
        return fixture.otherBackend();
    }

    @Override
    protected void execute(String sql) {
        fixture.execute(sql);
    }

    @Override
    protected int exceedOneStep() {
        int holds = DirectorySql.ROWS_PER_STEP + 1;
        fixture.execute(
                "INSERT INTO reactive_lock_limit (name, permits) VALUES ('a', 5000), ('b', 1)",
                IntStream.rangeClosed(0, holds)
                        .mapToObj(n -> "('%s', %s, '', 1, %d, %s + 3600000000)"
                                .formatted(n == 0 ? "b" : "a", literal(holder()), n + 1, NOW))
                        .collect(Collectors.joining(
                                ", ",
                                "INSERT INTO reactive_lock_permit (name, holder, client, permits, token, ends) VALUES ",
                                "")));
        return holds;
    }

    @Override
    protected String endOfTime() {
        return String.valueOf(Long.MAX_VALUE);
    }

    @Override
    protected void expire(Holder holder) {
        String past = " = " + NOW + " - 1000000 WHERE holder = " + literal(holder);
        fixture.execute(
                "UPDATE reactive_lock SET held_until" + past,
                "UPDATE reactive_lock_waiter SET alive_until" + past,
                "UPDATE reactive_lock_permit SET ends" + past);
    }
}
