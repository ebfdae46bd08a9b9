package io.reactivelock.jdbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.testservers.PgBouncer;
import io.reactivelock.testservers.PgBouncerExtension;
import io.reactivelock.testservers.PostgresServer;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Runs behind PgBouncer, on a server whose transactions are serializable by default. */
@Tag("nightly")
class JdbcPgBouncerTest {
    @RegisterExtension
    static final PgBouncerExtension BOUNCER = new PgBouncerExtension();

    /** The pooler has this many sessions on the server. */
    private static final int SESSIONS = 3;

    @AutoClose
    private static PostgresServer server;

    @BeforeAll
    static void start() {
        server = PostgresServer.start(Map.of("default_transaction_isolation", "serializable"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"0", "0&preferQueryMode=simple", "0&autosave=always"})
    @DisplayName("G10: clients exclude each other, and leave nothing in the sessions that other clients get")
    void leavesNothingInSharedSessions(String options) throws SQLException {
        try (Store store = Store.of(server);
                PgBouncer bouncer = PgBouncer.start(server, store.query("SELECT current_schema()"), "transaction")) {
            HikariDataSource pool = store.pool();
            pool.setJdbcUrl("jdbc:postgresql://127.0.0.1:" + bouncer.port() + "/" + server.database()
                    + "?prepareThreshold=" + options);
            pool.setMaximumPoolSize(SESSIONS);
            pool.setAutoCommit(false);
            List<JdbcLockBackend> backends = List.of(store.backend(pool), store.backend(pool));
            backends.get(0).createSchema().block(PATIENCE);
            backends.get(0).waitQueue().orElseThrow().signals().blockFirst(PATIENCE);

            assertThat(countUnderOneLock(backends, 20)).isEqualTo(20);

            assertThat(describeEachSession(pool)).hasSize(SESSIONS).containsOnly("serializable, 0 channels");
        }
    }

    @Test
    @DisplayName("a failed call leaves no transaction open")
    void rollsBackAFailedCall() {
        try (Store store = Store.of(server)) {
            JdbcLockBackend backend = store.backend();
            store.query("ALTER TABLE reactive_lock ADD CHECK (name <> 'refused')");

            assertThatThrownBy(() ->
                            backend.tryAcquire(Contracts.command("refused")).block(PATIENCE))
                    .isInstanceOf(LockBackendException.class);

            assertThat(store.query("SELECT count(*) FROM pg_stat_activity WHERE state LIKE 'idle in transaction%'"))
                    .isEqualTo("0");
        }
    }

    private static int countUnderOneLock(List<JdbcLockBackend> backends, int calls) {
        List<LockClient> clients = backends.stream().map(LockClient::create).toList();
        LockRequest request = LockRequest.of("a").leaseTime(PATIENCE).waitTime(PATIENCE);
        AtomicInteger counter = new AtomicInteger();
        Flux.range(0, calls)
                .flatMap(i -> clients.get(i % clients.size()).withLock(request, lease -> {
                    int read = counter.get();
                    return Mono.delay(Duration.ofMillis(1)).doOnNext(tick -> counter.set(read + 1));
                }))
                .thenMany(Flux.fromIterable(clients).flatMap(LockClient::close))
                .blockLast(PATIENCE);
        return counter.get();
    }

    /** Each open transaction occupies another session of the pooler. */
    private static List<String> describeEachSession(HikariDataSource pool) throws SQLException {
        List<Connection> open = new ArrayList<>();
        List<String> descriptions = new ArrayList<>();
        try {
            while (open.size() < SESSIONS) {
                Connection connection = pool.getConnection();
                open.add(connection);
                try (Statement statement = connection.createStatement();
                        ResultSet row = statement.executeQuery("SELECT current_setting('transaction_isolation')"
                                + " || ', ' || (SELECT count(*) FROM pg_listening_channels()) || ' channels'")) {
                    row.next();
                    descriptions.add(row.getString(1));
                }
            }
        } finally {
            for (Connection connection : open) {
                connection.close();
            }
        }
        return descriptions;
    }
}
