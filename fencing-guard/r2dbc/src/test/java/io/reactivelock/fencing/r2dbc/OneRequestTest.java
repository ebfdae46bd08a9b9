package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.Connection;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** From its second call on, {@code lockAndWrite} sends BEGIN and its check as one request with literals. */
@Tag("full")
class OneRequestTest extends EntryFixture {
    private static final String ONE_REQUEST = "BEGIN; SELECT ";
    private static final String PREPARED = "SELECT ";

    private final ConnectionPool pool = database.pool(1);
    private final R2dbcFencingGuard guard = R2dbcFencingGuard.create(pool, PATIENT);
    private final LockClient locks = LockClient.create(InMemoryLockBackend.create());

    /** Each test upgrades the schema itself. A trigger records the request that has last written a fence. */
    @Override
    void install() {
        GuardVersion.SIXTH.start(database);
        database.execute("""
                CREATE TABLE request AS SELECT '' AS sql;
                CREATE FUNCTION record() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT
                    AS 'BEGIN UPDATE request SET sql = current_query(); RETURN NULL; END';
                CREATE TRIGGER record AFTER INSERT OR UPDATE ON fencing_guard EXECUTE FUNCTION record()""");
    }

    @AfterEach
    void close() {
        locks.close().then(pool.disposeLater()).block(PATIENCE);
    }

    @ParameterizedTest
    @CsvSource({
        "SIXTH, SIXTH, 77, 30",
        "EIGHTH, EIGHTH, 77, 30",
        "CURRENT, SIXTH, 77, 30",
        "CURRENT, EIGHTH, 77, 30",
        "CURRENT, CURRENT, 77, 30",
        "CURRENT, CURRENT, 7, 7"
    })
    void noSettingOutlastsTheTransaction(GuardVersion before, GuardVersion after, int own, String during) { // E13
        String settings = "SELECT string_agg(name || '=' || setting, ' ' ORDER BY name) FROM pg_settings"
                + " WHERE name ~ 'keepalives|timeout'";
        unlocked(connection ->
                Database.run(connection, "SET tcp_keepalives_idle = " + own).thenReturn(""));
        String original = unlocked(connection -> text(connection, settings));

        before.start(database);
        assertThat(locked("c", "SHOW tcp_keepalives_idle")).isEqualTo(during);
        after.start(database);
        assertThat(locked("c", "SHOW tcp_keepalives_idle")).isEqualTo(during);

        assertThat(unlocked(connection -> text(connection, settings))).isEqualTo(original);
    }

    @ParameterizedTest
    @ValueSource(strings = {"on", "off"})
    void anyNameStaysALiteral(String conforming) { // E5
        GuardVersion.CURRENT.start(database);
        locked("c", "SELECT set_config('standard_conforming_strings', '" + conforming + "', false)");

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
            assertThat(locked(name, "TABLE request")).startsWith(ONE_REQUEST);
            assertThat(guard.highestToken(name).blockOptional(PATIENCE))
                    .as(name)
                    .isPresent();
        }
    }

    @Test
    void usesTheFunctionOnlyWhileTheSchemaHasIt() {
        locked("c", UNITS);
        assertThat(locked("c", "TABLE request")).startsWith(PREPARED);

        guard.createSchema().block(PATIENCE);
        locked("c", UNITS);
        assertThat(locked("c", "TABLE request")).startsWith(ONE_REQUEST);

        database.execute("DROP FUNCTION fencing_guard_try_enter_3");
        assertThat(locked("c", "TABLE request")).startsWith(PREPARED);
    }

    @Test
    void ignoresANamesakeInAnotherSchema() { // E17
        String other = database.schema() + "_other";
        database.execute("CREATE SCHEMA " + other + "; CREATE FUNCTION " + other
                + ".fencing_guard_try_enter_3(text, int8, text, int, int) RETURNS bool LANGUAGE sql AS 'SELECT true'");
        unlocked(connection -> text(
                connection, "SELECT set_config('search_path', '" + database.schema() + ", " + other + "', false)"));

        locked("c", UNITS);
        assertThat(locked("c", "TABLE request")).startsWith(PREPARED);

        database.execute("DROP SCHEMA " + other + " CASCADE");
    }

    @Test
    void explainsAMissingSchema() {
        unlocked(connection -> text(connection, "SELECT set_config('search_path', '', false)"));

        assertThatThrownBy(() -> locked("c", UNITS)).hasMessageContaining("createSchema()");
    }

    private String locked(String name, String query) {
        LockRequest request =
                LockRequest.of(name).leaseTime(Duration.ofHours(1)).waitTime(PATIENCE);
        return guard.lockAndWrite(locks, request, connection -> text(connection, query))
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
