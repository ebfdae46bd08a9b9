package io.reactivelock.mysql;

import static io.reactivelock.Answers.assertFails;
import static io.reactivelock.Grants.holder;
import static io.reactivelock.Grants.token;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.mysql.MySqlFixture.CHECK;
import static io.reactivelock.mysql.MySqlFixture.command;
import static io.reactivelock.mysql.MySqlFixture.literal;
import static io.reactivelock.mysql.MySqlFixture.renewal;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.Holder;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.AttemptResult.Busy;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.AttemptResult.Queued;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.LockNotes;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;

/** The schema, the stored names, and the cleanup. */
@Tag("nightly")
class MySqlStorageTest {
    @RegisterExtension
    static final MySqlExtension MYSQL = new MySqlExtension();

    @AutoClose
    private final MySqlFixture fixture =
            new MySqlFixture(MYSQL.server(), MySqlFixture.DRIVER, "SET sql_safe_updates = 1");

    @Test
    @DisplayName("H17: names that a collation would equate, or that look like SQL, are different locks")
    void comparesNamesAsBytes() {
        List<String> names =
                List.of("order", "ORDER", "order ", "ördér", "o'; --", "o\\", "?", "😀", "😁", "é".repeat(256));

        for (String name : names) {
            Holder holder = holder();
            assertThat(fixture.tryAcquire(name, holder)).isInstanceOf(Granted.class);
            assertThat(fixture.tryAcquire(name, holder())).isInstanceOf(Busy.class);
            assertThat(fixture.backend.renew(List.of(renewal(name, holder))).blockLast(PATIENCE))
                    .isInstanceOf(RenewalResult.Renewed.class);
        }
        assertThat(fixture.database.execute("SELECT CONVERT(name USING utf8mb4) FROM reactive_lock"))
                .containsExactlyInAnyOrderElementsOf(names);
    }

    @Test
    @DisplayName("B4: a renewal that has waited for its row counts the lease from after that wait")
    void renewsFromAfterAWait() throws Exception {
        List<Renewal> batch = List.of(renewal("a", holder()), renewal("b", holder()));
        batch.forEach(due -> fixture.tryAcquire(due.name(), due.holder()));
        try (Connection blocker = fixture.database.connect();
                Statement statement = blocker.createStatement()) {
            blocker.setAutoCommit(false);
            statement.execute("SELECT token FROM reactive_lock WHERE name = 'a' FOR UPDATE");
            CompletableFuture<List<RenewalResult>> renewed =
                    fixture.backend.renew(batch).collectList().toFuture();
            waitUntil(
                    "the blocked renewal",
                    () -> !fixture.database
                            .execute("SELECT id FROM information_schema.processlist WHERE db = DATABASE() AND time >= 1"
                                    + " AND id <> CONNECTION_ID() AND info LIKE '%STRAIGHT_JOIN%'")
                            .isEmpty());
            long waitedUntil = Long.parseLong(fixture.query("SELECT " + MySqlValues.NOW));
            blocker.commit();

            assertThat(renewed.get()).hasSize(2).hasOnlyElementsOfType(RenewalResult.Renewed.class);
            assertThat(Long.parseLong(fixture.query("SELECT held_until FROM reactive_lock WHERE name = 'a'")))
                    .isGreaterThanOrEqualTo(
                            waitedUntil + batch.get(0).leaseTime().toMillis() * 1_000);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {3_600, -3_600, 1_800})
    @DisplayName("B4: a change of summer time during a renewal does not count as a wait")
    void renewsAcrossSummerTime(int shift) {
        // The statements of these sessions began a minute ago, and local time has shifted since.
        long began = Long.parseLong(fixture.query("SELECT UNIX_TIMESTAMP()")) - 60 - shift;
        try (MySqlFixture shifted = new MySqlFixture(MYSQL.server(), MySqlFixture.DRIVER, "SET timestamp = " + began)) {
            Renewal due = renewal("a", holder());
            shifted.tryAcquire("a", due.holder());

            assertThat(get(shifted.backend.renew(List.of(due)).next())).isInstanceOf(RenewalResult.Renewed.class);

            long end = Long.parseLong(shifted.query("SELECT held_until DIV 1000000 FROM reactive_lock"));
            assertThat(end - began - due.leaseTime().toSeconds()).isBetween(60L, 840L);
        }
    }

    @Test
    @DisplayName("empty notes and prefixes work in a session that takes an empty string for NULL")
    void worksIfTheSessionTreatsEmptyStringsAsNull() {
        String mode = "SET sql_mode = 'STRICT_ALL_TABLES' /*M! , sql_mode = 'EMPTY_STRING_IS_NULL' */";
        try (MySqlFixture odd = new MySqlFixture(MYSQL.server(), MySqlFixture.DRIVER, mode)) {
            LockNotes notes = odd.backend.notes().orElseThrow();
            LockDirectory directory = odd.backend.directory().orElseThrow();
            odd.tryAcquire("a", holder());

            assertThat(get(notes.write("a", 1, "", MySqlFixture.LEASE).then(notes.read("a")))
                            .text())
                    .isEmpty();
            assertThat(get(directory.inspect("a")).name()).isEqualTo("a");
            assertThat(get(directory.listing().orElseThrow().list("", null)).locks())
                    .hasSize(1);
        }
    }

    @Test
    @DisplayName("a free lock needs no procedure if this client has released it before")
    void usesPlainStatements() {
        Holder first = holder();
        fixture.tryAcquire("a", first);
        MySqlLockBackend plain = fixture.backendOn(MYSQL.server().newUser(fixture.database, "SELECT, INSERT, UPDATE"));
        get(plain.release("a", first));
        List<Long> tokens = new ArrayList<>();

        for (int i = 0; i < 3; i++) {
            Holder holder = holder();
            tokens.add(token(get(plain.tryAcquire(command("a", holder)))));
            assertThat(fixture.query("SELECT token FROM reactive_lock")).isEqualTo(String.valueOf(tokens.get(i)));
            assertThat(get(plain.release("a", holder))).isTrue();
        }

        assertThat(tokens).isSorted().doesNotHaveDuplicates();
        assertFails(plain.leave("a", holder()), Kind.PERMANENT, "lacks a privilege");
    }

    @Test
    @DisplayName("a plain statement changes no held lock and overtakes no waiter, also without strict mode")
    void missesWithoutStrictMode() {
        try (MySqlFixture lax = new MySqlFixture(MYSQL.server(), MySqlFixture.DRIVER, "SET sql_mode = ''")) {
            String row =
                    "SELECT CONCAT_WS(' ', token, tokens, HEX(holder), HEX(client), held_until) FROM reactive_lock";
            lax.tryAcquire("a", holder());
            String before = lax.query(row);

            assertThat(attemptAfterARelease(lax.otherBackend())).isInstanceOf(Busy.class);
            assertThat(lax.query(row)).isEqualTo(before);

            lax.enqueue("a", holder());
            lax.execute("UPDATE reactive_lock SET held_until = " + MySqlValues.NOW);
            assertThat(attemptAfterARelease(lax.otherBackend())).isInstanceOf(Busy.class);
        }
    }

    /** Any release makes the client try the plain statement first. */
    private static AttemptResult attemptAfterARelease(MySqlLockBackend client) {
        return get(client.release("a", holder()).then(client.tryAcquire(command("a", holder()))));
    }

    @Test
    @DisplayName("I9: a lock is refused if permits have taken its name since its row has aged or been deleted")
    void looksForPermitsUnlessTheLockIsRecent() {
        for (String change : List.of("UPDATE reactive_lock SET held_until = 1", "DELETE FROM reactive_lock")) {
            Holder holder = holder();
            String name = holder.toString();
            fixture.tryAcquire(name, holder);
            fixture.release(name, holder);
            fixture.execute(change);
            token(get(fixture.backend.permits().orElseThrow().tryAcquire(command(name, holder()))));

            assertFails(fixture.backend.tryAcquire(command(name, holder())), Kind.PERMANENT, "exclude each other");
        }
    }

    @Test
    @DisplayName("I9: locks work in a schema without the tables of permits")
    void needsNoTablesOfPermits() {
        fixture.execute("DROP TABLE reactive_lock_limit, reactive_lock_permit");

        assertThat(token(fixture.tryAcquire("a", holder()))).isPositive();
    }

    @Test
    @DisplayName("instances create the schema together, and a start with a full schema needs no right to create")
    void createsTheSchemaTogether() {
        MySqlDatabase empty = MYSQL.server().newDatabase();
        MySqlLockBackend creator = fixture.backendOn(
                MYSQL.server().newUser(empty, "SELECT, INSERT, UPDATE, DELETE, EXECUTE, CREATE, CREATE ROUTINE"));
        MySqlLockBackend user =
                fixture.backendOn(MYSQL.server().newUser(empty, "SELECT, INSERT, UPDATE, DELETE, EXECUTE"));
        assertFails(user.tryAcquire(command("a", holder())), Kind.PERMANENT, "run createSchema()");
        assertFails(user.signals(), Kind.PERMANENT, "run createSchema()");
        assertFails(user.createSchema(), Kind.PERMANENT, "lacks a privilege");

        Flux.range(0, 4).flatMap(i -> creator.createSchema()).blockLast(PATIENCE);
        assertThat(get(user.tryAcquire(command("a", holder())))).isInstanceOf(Granted.class);
        user.createSchema().block(PATIENCE);

        assertThat(get(user.enqueue(command("a", holder()), CHECK))).isInstanceOf(Queued.class);
    }

    @Test
    @DisplayName("createSchema adds a missing procedure while a transaction uses the table")
    void completesTheSchema() throws SQLException {
        fixture.tryAcquire("a", holder());
        fixture.execute("DROP PROCEDURE reactive_lock_clean_1");
        try (var session = fixture.database.connect();
                var statement = session.createStatement()) {
            statement.execute("BEGIN");
            statement.execute("SELECT * FROM reactive_lock FOR UPDATE");

            fixture.backend.createSchema().block(PATIENCE);

            assertThat(get(fixture.backend.clean(Duration.ofDays(1)))).isZero();
        }
    }

    @Test
    @DisplayName("D11: the backend deletes the unused names of one prefix in steps, and a sweep deletes the unused "
            + "names of all")
    void forgetsUnusedNames() {
        fixture.tryAcquire("a:held", holder());
        Holder holder = holder();
        fixture.tryAcquire("a:recent", holder);
        fixture.release("a:recent", holder);
        String old =
                IntStream.range(0, 501).mapToObj(i -> "('a:" + i + "', 7, 1)").collect(joining(", "));
        fixture.execute("INSERT INTO reactive_lock (name, token, held_until)"
                + " VALUES ('a:ahead', 9e18, 1), ('b:old', 7, 1), " + old);
        String names = "SELECT CAST(name AS CHAR) FROM reactive_lock ORDER BY name";

        assertThat(get(fixture.backend.forgetUnused("a:", Duration.ofHours(1)))).isTrue();
        assertThat(get(fixture.backend.forgetUnused("a:", Duration.ofHours(1)))).isFalse();
        assertThat(fixture.database.execute(names)).containsExactly("a:ahead", "a:held", "a:recent", "b:old");

        get(fixture.backend.forgetUnused("a:", Duration.ZERO));
        get(fixture.backend.permits().orElseThrow().forgetUnused("", Duration.ofHours(1)));
        assertThat(fixture.database.execute(names)).containsExactly("a:ahead", "a:held");
    }

    @Test
    @DisplayName("D5: clean deletes unused rows and the rows of dead clients, and keeps a token that is ahead")
    void cleanDeletesUnusedRowsAndKeepsATokenThatIsAhead() {
        fixture.tryAcquire("held", holder());
        fixture.enqueue("held", holder());
        Holder holder = holder();
        fixture.tryAcquire("recent", holder);
        fixture.release("recent", holder);
        String id = literal(holder);
        fixture.execute(
                "INSERT INTO reactive_lock (name, token, held_until) VALUES ('old', 7, 1), ('ahead', 9e18, 1)",
                "INSERT INTO reactive_lock_waiter VALUES ('old', " + id + ", 1, " + id + ", 1, 1, 0, 1)",
                "INSERT INTO reactive_lock_signal (client, kind, holder, sent) VALUES (" + id + ", 'turn', " + id
                        + ", 1), (" + id + ", 'loss', " + id + ", " + MySqlValues.NOW + ")");

        assertThat(get(fixture.backend.clean(Duration.ofHours(1)))).isOne();

        assertThat(fixture.database.execute("SELECT CAST(name AS CHAR) FROM reactive_lock ORDER BY name"))
                .containsExactly("ahead", "held", "recent");
        assertThat(fixture.database.execute("SELECT CAST(name AS CHAR) FROM reactive_lock_waiter"))
                .containsExactly("held");
        assertThat(fixture.database.execute("SELECT kind FROM reactive_lock_signal"))
                .containsExactly("loss");
        assertThat(token(fixture.tryAcquire("old", holder()))).isGreaterThan(7);
        assertThatThrownBy(() -> fixture.backend.clean(Duration.ofSeconds(59))).hasMessageContaining("from 1m");
    }
}
