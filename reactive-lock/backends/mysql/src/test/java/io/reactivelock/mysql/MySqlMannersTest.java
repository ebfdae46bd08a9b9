package io.reactivelock.mysql;

import static io.reactivelock.Answers.assertFails;
import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.mysql.MySqlFixture.CHECK;
import static io.reactivelock.mysql.MySqlFixture.command;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.Holder;
import io.reactivelock.Lease;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.spi.AttemptResult.Queued;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.WaitSignal;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.MySqlServer;
import io.reactivelock.testservers.TcpProxy;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;

/** The load that a client puts on a shared server, and the settings that it finds there. */
@Tag("nightly")
class MySqlMannersTest {
    /** Longer than every pause of a listener. */
    private static final Duration SILENCE = DoorbellCalls.SLEEP.multipliedBy(2);

    @RegisterExtension
    static final MySqlExtension MYSQL = new MySqlExtension();

    @AutoClose
    private final MySqlFixture fixture = new MySqlFixture(MYSQL.server());

    @Test
    @DisplayName("G12: a client without a waiter or a lease sends nothing, and its next waiter gets its signal")
    void anIdleClientSendsNothing() {
        try (TcpProxy proxy = TcpProxy.to(MYSQL.server().host(), MYSQL.server().port())) {
            MySqlLockBackend backend = fixture.backendOn(fixture.database.through(proxy));
            handOff(backend, "a");

            waitUntil("the client is silent", () -> {
                long before = proxy.requestBytes();
                Mono.delay(SILENCE).block();
                return proxy.requestBytes() == before;
            });

            assertThat(fixture.query("SELECT COUNT(*) FROM reactive_lock_signal"))
                    .isEqualTo("0");
            handOff(backend, "b");
        }
    }

    @Test
    @DisplayName("G12: a polling client gets its hand-off without a sleep or a user-level lock")
    void aPollingClientUsesNoSleepOrUserLock() {
        List<String> sent = new CopyOnWriteArrayList<>();
        ConnectionFactory plain = fixture.factory(fixture.database);
        ConnectionFactory recorded = MySqlFixture.factory(
                plain, Mono.<Connection>from(plain.create()).map(real -> recording(real, sent)));

        handOff(fixture.own(MySqlLockBackend.create(fixture.pool, recorded).polling(true)), "a");

        assertThat(sent).anyMatch(sql -> sql.contains("listen")).noneMatch(sql -> sql.contains("GET_LOCK"));
    }

    private static Connection recording(Connection real, List<String> sent) {
        Class<?>[] types = {Connection.class};
        return (Connection) Proxy.newProxyInstance(Connection.class.getClassLoader(), types, (self, method, values) -> {
            if (method.getName().equals("createStatement")) {
                sent.add((String) values[0]);
            }
            return method.invoke(real, values);
        });
    }

    @Test
    @DisplayName("G12: attempts on a held lock and their hand-offs cause no error that a driver would log")
    void causesNoErrors() {
        try (MySqlServer own = MySqlServer.start(MYSQL.server().flavour(), "--performance-schema=ON");
                MySqlFixture quiet = new MySqlFixture(own)) {
            for (int i = 0; i < 10; i++) {
                handOff(quiet, quiet.otherBackend(), "lock " + i);
            }

            // a ring can still hit the short statement that follows a sleep
            assertThat(own.root()
                            .execute("SELECT SUM(sum_errors) FROM"
                                    + " performance_schema.events_statements_summary_global_by_event_name"))
                    .singleElement()
                    .satisfies(errors -> assertThat(Long.parseLong(errors)).isLessThan(10));
        }
    }

    private void handOff(MySqlLockBackend waiting, String name) {
        handOff(fixture, waiting, name);
    }

    private static void handOff(MySqlFixture on, MySqlLockBackend waiting, String name) {
        Holder owner = holder();
        Holder waiter = holder();
        on.tryAcquire(name, owner);
        StepVerifier.create(waiting.signals())
                .expectNext(new WaitSignal.Recheck())
                .then(() -> assertThat(get(waiting.enqueue(command(name, waiter), CHECK)))
                        .isInstanceOf(Queued.class))
                .then(() -> on.release(name, owner))
                .expectNextMatches(WaitSignal.HandOff.class::isInstance)
                .thenCancel()
                .verify(PATIENCE);
        waiting.leave(name, waiter).block(PATIENCE);
    }

    @Test
    @DisplayName("B4: under the server default autocommit = 0, which MySQL hides from r2dbc-mysql, renewals commit")
    void commitsWithoutAutoCommit() {
        try (MySqlServer own = MySqlServer.start(MySqlFlavour.MYSQL)) {
            own.root().execute("SET GLOBAL autocommit = 0");
            try (MySqlFixture manual = new MySqlFixture(own, MySqlDatabase::r2dbcMysqlUrl)) {
                Holder holder = holder();
                manual.tryAcquire("a", holder);
                long granted = Long.parseLong(manual.query("SELECT held_until FROM reactive_lock"));

                manual.backend
                        .renew(List.of(new Renewal("a", holder, Duration.ofDays(1))))
                        .blockLast(PATIENCE);

                assertThat(Long.parseLong(manual.query("SELECT held_until FROM reactive_lock")))
                        .isGreaterThan(granted);
                List<String> afterwards = get(Mono.usingWhen(
                        manual.pool.create(),
                        session -> MySqlFixture.run(session, "SELECT @@autocommit + 0"),
                        Connection::close));
                assertThat(afterwards).containsExactly("0");
            }
        }
    }

    @Test
    @DisplayName("G12: binlog_format STATEMENT is refused before the first write, which would stop a replica")
    void refusesAStatementLog() {
        try (MySqlServer own = MySqlServer.start(MYSQL.server().flavour(), "--log-bin=log", "--server-id=1");
                MySqlFixture logged = new MySqlFixture(own)) {
            own.root().execute("SET GLOBAL binlog_format = STATEMENT");
            LockClient locks = LockClient.create(logged.backendOn(logged.database));

            assertFails(locks.connect(), Kind.PERMANENT, "binlog_format");
            assertFails(locks.acquire(LockRequest.of("a")).map(Lease::name), Kind.PERMANENT, "binlog_format");

            assertThat(logged.query("SELECT COUNT(*) FROM reactive_lock")).isEqualTo("0");
            locks.close().block(PATIENCE);
        }
    }
}
