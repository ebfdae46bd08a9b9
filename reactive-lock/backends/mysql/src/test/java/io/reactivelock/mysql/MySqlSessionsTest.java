package io.reactivelock.mysql;

import static io.reactivelock.Answers.assertFails;
import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.mysql.MySqlFixture.command;
import static io.reactivelock.mysql.MySqlFixture.renewal;
import static io.reactivelock.mysql.MySqlFixture.run;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.Result;
import io.reactivelock.Holder;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.spi.AttemptResult.Busy;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Sessions that the application has left in an unusual state. */
@Tag("full")
class MySqlSessionsTest {
    @RegisterExtension
    static final MySqlExtension MYSQL = new MySqlExtension();

    @AutoClose
    private final MySqlFixture fixture = new MySqlFixture(MYSQL.server());

    @ParameterizedTest
    @ValueSource(strings = {"BEGIN", "SET autocommit = 0"})
    @DisplayName("H19: a call commits no transaction that the application has left open")
    void commitsNothingForeign(String begin) {
        fixture.execute("CREATE TABLE orders (id INT PRIMARY KEY)");
        ConnectionFactory plain = fixture.factory(fixture.database);
        Mono<Connection> abandoned = Mono.<Connection>from(plain.create())
                .delayUntil(session -> run(session, begin, "INSERT INTO orders VALUES (1)"));
        MySqlLockBackend backend = fixture.own(MySqlLockBackend.create(MySqlFixture.factory(plain, abandoned)));

        assertFails(backend.tryAcquire(command("a", holder())), Kind.TRANSIENT, "left a transaction open");
        assertFails(backend.leave("a", holder()), Kind.TRANSIENT, "left a transaction open");
        assertFails(backend.renew(List.of(renewal("a", holder()))), Kind.TRANSIENT, "left a transaction open");

        assertThat(fixture.query("SELECT COUNT(*) FROM orders FOR UPDATE")).isEqualTo("0");
        assertThat(fixture.query("SELECT COUNT(*) FROM reactive_lock")).isEqualTo("0");
    }

    @Test
    @DisplayName("a failed PREPARE of the application, which mixes up the cache of r2dbc-mariadb, affects no lock")
    void ignoresTheStatementCacheOfTheDriver() {
        String url = fixture.database.r2dbcMariadbUrl() + "&useServerPrepStmts=true&connectTimeout=" + PATIENCE;
        ConnectionPool pool = fixture.pool(ConnectionFactories.get(url), 1);
        Flux<Long> failing = Flux.usingWhen(
                pool.create(),
                session -> Flux.from(session.createStatement("DELETE FROM missing WHERE id = ?")
                                .bind(0, 1)
                                .execute())
                        .concatMap(Result::getRowsUpdated),
                Connection::close);
        assertThatThrownBy(() -> failing.blockLast(PATIENCE)).hasMessageContaining("missing");
        MySqlLockBackend backend = fixture.own(MySqlLockBackend.create(pool));

        for (int cycle = 0; cycle < 3; cycle++) {
            Holder holder = holder();
            assertThat(get(backend.tryAcquire(command("a", holder)))).isInstanceOf(Granted.class);
            assertThat(get(backend.release("a", holder))).isTrue();
        }
    }

    @Test
    @DisplayName("H17, H19: a pool with autocommit = 0 and another time zone gets real locks, and keeps its setting")
    void commitsWithoutAutoCommit() {
        ConnectionPool pool = fixture.pool(fixture.factory(fixture.database), 1);
        get(Mono.usingWhen(
                pool.create(),
                session -> run(session, "SET autocommit = 0", "SET time_zone = '+05:00'"),
                Connection::close));
        MySqlLockBackend backend = fixture.own(MySqlLockBackend.create(pool));
        fixture.tryAcquire("theirs", holder());

        assertThat(get(backend.tryAcquire(command("theirs", holder())))).isInstanceOf(Busy.class);
        assertThat(get(backend.tryAcquire(command("ours", holder())))).isInstanceOf(Granted.class);

        assertThat(fixture.tryAcquire("ours", holder())).isInstanceOf(Busy.class);
        Mono<List<String>> setting =
                Mono.usingWhen(pool.create(), session -> run(session, "SELECT @@autocommit + 0"), Connection::close);
        assertThat(get(setting)).containsExactly("0");
    }

    @Test
    @DisplayName("A7: a timeout on a locked row is transient, and leaves no transaction open")
    void timesOutOnARow() throws SQLException {
        ConnectionPool pool = fixture.pool(fixture.factory(fixture.database), 1);
        get(Mono.usingWhen(
                pool.create(), session -> run(session, "SET innodb_lock_wait_timeout = 1"), Connection::close));
        MySqlLockBackend backend = fixture.own(MySqlLockBackend.create(pool));
        Holder holder = holder();
        fixture.tryAcquire("a", holder);
        try (var session = fixture.database.connect();
                var statement = session.createStatement()) {
            statement.execute("BEGIN");
            statement.execute("SELECT * FROM reactive_lock FOR UPDATE");

            assertFails(backend.leave("a", holder), Kind.TRANSIENT, "conflicted with another session");

            statement.execute("ROLLBACK");
        }
        assertThat(get(backend.release("a", holder))).isTrue();
    }

    @ParameterizedTest
    @ValueSource(ints = {1038, 1114})
    @DisplayName("A7, G10: a full table or a lack of memory ends the connection, which may have an open transaction")
    void closesAfterAFatalError(int number) {
        ConnectionPool pool = fixture.pool(fixture.factory(fixture.database), 1);
        MySqlLockBackend backend = fixture.own(MySqlLockBackend.create(pool));
        Mono<List<String>> session =
                Mono.usingWhen(pool.create(), each -> run(each, "SELECT CONNECTION_ID()"), Connection::close);
        List<String> first = get(session);
        Holder holder = holder();
        fixture.tryAcquire("a", holder);
        MYSQL.server()
                .rootIn(fixture.database)
                .execute("CREATE TRIGGER failing BEFORE UPDATE ON reactive_lock FOR EACH ROW"
                        + " SIGNAL SQLSTATE 'HY000' SET MYSQL_ERRNO = " + number);

        assertFails(backend.leave("a", holder), Kind.UNKNOWN, "out of memory or space");

        assertThat(get(session)).isNotEqualTo(first);
    }

    @Test
    @DisplayName("A7: a wrong password and a missing database are permanent errors")
    void explainsARefusal() {
        MySqlDatabase own = fixture.database;
        MySqlDatabase wrong = new MySqlDatabase(own.host(), own.port(), own.name(), own.username(), "wrong");
        MySqlDatabase missing = new MySqlDatabase(own.host(), own.port(), "missing", own.username(), own.password());

        assertFails(fixture.backendOn(wrong).ping(), Kind.PERMANENT, "check the user, password and database");
        assertFails(fixture.backendOn(missing).connect(), Kind.PERMANENT, "check the user, password and database");
    }

    @Test
    @DisplayName("G11: a subscriber's onErrorContinue skips no error of the server")
    void skipsNoError() {
        fixture.execute("DROP TABLE reactive_lock");

        Stream.of(
                        fixture.backend.tryAcquire(command("a", holder())).flux(),
                        fixture.backend.release("a", holder()).flux(),
                        fixture.backend.leave("a", holder()).flux(),
                        fixture.backend.renew(List.of(renewal("a", holder()))))
                .forEach(call -> assertFails(call.onErrorContinue((e, value) -> {}), Kind.PERMANENT, "createSchema()"));
    }
}
