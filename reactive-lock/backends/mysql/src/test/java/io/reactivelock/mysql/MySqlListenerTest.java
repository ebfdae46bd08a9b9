package io.reactivelock.mysql;

import static io.reactivelock.Answers.assertFails;
import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.mysql.MySqlFixture.CHECK;
import static io.reactivelock.mysql.MySqlFixture.command;
import static io.reactivelock.mysql.MySqlFixture.literal;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.Holder;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.LogCapture;
import io.reactivelock.spi.WaitSignal;
import io.reactivelock.testservers.MySqlExtension;
import java.io.File;
import java.lang.reflect.Proxy;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;

/** The rows that the listener reads, and its warning. */
@Tag("full")
class MySqlListenerTest {
    @RegisterExtension
    static final MySqlExtension MYSQL = new MySqlExtension();

    @AutoClose
    private final MySqlFixture fixture = new MySqlFixture(
            MYSQL.server(), MySqlFixture.DRIVER, "SET SESSION TRANSACTION ISOLATION LEVEL READ UNCOMMITTED");

    @Test
    @DisplayName("F3: a session at READ UNCOMMITTED delivers no hand-off that can still roll back")
    void readsOnlyCommittedSignals() throws SQLException {
        fixture.tryAcquire("a", holder());
        fixture.enqueue("a", holder());
        String client = fixture.query("SELECT HEX(client) FROM reactive_lock");
        Holder later = holder();
        List<WaitSignal> received = new CopyOnWriteArrayList<>();
        Disposable listening = fixture.backend.signals().skip(1).subscribe(received::add);
        waitUntil("the listener sleeps", () -> hasSession(MySqlFixture.ASLEEP));

        try (var session = fixture.database.connect();
                var statement = session.createStatement()) {
            statement.execute("BEGIN");
            statement.execute(signal(client, "hand-off", holder()));
            fixture.execute(signal(client, "turn", later));
            // The listener's next call deletes the signals that it has seen, and waits for the open transaction.
            waitUntil(
                    "the listener has looked",
                    () -> !received.isEmpty()
                            || hasSession("info RLIKE '^DELETE FROM reactive_lock_signal|DO @slep[t]'"));
            statement.execute("ROLLBACK");
        }

        waitUntil("the committed signal arrives", () -> received.contains(new WaitSignal.Turn(later)));
        listening.dispose();
        assertThat(received).containsOnly(new WaitSignal.Turn(later));
    }

    /** On MariaDB, the listener sleeps in one statement and reads in the next, and a slow client pauses in between. */
    @Test
    @DisplayName("F8: a signal that is sent while the listener is awake does not count as a missed wake-up")
    void expectsNoWakeUpBetweenStatements() {
        Holder owner = holder();
        fixture.tryAcquire("a", owner);
        fixture.enqueue("a", holder());
        byte[] client = HexFormat.of().parseHex(fixture.query("SELECT HEX(client) FROM reactive_lock_waiter"));
        Connection session = get(Mono.from(fixture.factory(fixture.database).create()));
        Connection slow = (Connection) Proxy.newProxyInstance(
                Connection.class.getClassLoader(), new Class<?>[] {Connection.class}, (self, method, values) -> {
                    if (method.getName().equals("createStatement")
                            && !values[0].toString().contains("GTID_WAIT")) {
                        fixture.execute("CALL reactive_lock_release_1('a', " + literal(owner) + ", 0)");
                    }
                    return method.invoke(session, values);
                });
        try {
            get(DoorbellCalls.mark(client).exchange().apply(session));

            assertThat(get(DoorbellCalls.listen(client, true, List.of(), true)
                            .exchange()
                            .apply(slow)))
                    .extracting(DoorbellCalls.Signal::unrung)
                    .containsExactly(false);
        } finally {
            Mono.from(session.close()).block(PATIENCE);
        }
    }

    private boolean hasSession(String condition) {
        return !fixture.query("SELECT id FROM information_schema.processlist WHERE db = DATABASE() AND " + condition)
                .isEmpty();
    }

    private static String signal(String client, String kind, Holder holder) {
        return "INSERT INTO reactive_lock_signal (client, kind, holder, sent, token, claim) VALUES (x'" + client
                + "', '" + kind + "', " + literal(holder) + ", 1, 1, 1000)";
    }

    /** A class keeps the logger that it got first, so the client runs in a class loader of its own. */
    @Test
    @Tag("nightly")
    @DisplayName("F8: a client that no ring can reach logs this once")
    void warnsOnceIfNoRingCanArrive() throws Exception {
        List<URL> path = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            path.add(Path.of(entry).toUri().toURL());
        }
        try (URLClassLoader loader =
                new URLClassLoader(path.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
            Object log = loader.loadClass(BehindAProxy.class.getName())
                    .getMethod("warnings", String.class)
                    .invoke(null, MySqlFixture.DRIVER.apply(fixture.database) + "&connectTimeout=" + PATIENCE);

            assertThat((String) log).containsOnlyOnce("cannot wake this client, so waiters poll");
        }
    }

    /** A client whose listener shares its sessions, and so notices the missing ring with each reply. */
    public static final class BehindAProxy {
        private BehindAProxy() {}

        /** Receives three hand-offs, and returns the warnings of the log. */
        public static String warnings(String url) {
            LogCapture log = new LogCapture();
            ConnectionFactory plain = ConnectionFactories.get(url);
            Mono<Connection> session = Mono.from(plain.create());
            Mono<Connection> shared = Mono.zip(session, session, MySqlDoorbellTest::alternating);
            MySqlLockBackend backend = MySqlLockBackend.create(plain, MySqlFixture.factory(plain, shared))
                    .replyTimeout(PATIENCE);
            try {
                assertFails(backend.signals(), Kind.PERMANENT, "a proxy shares the session");
                List.of("a", "b", "c").forEach(name -> handOff(backend, name));
            } finally {
                backend.close().block(PATIENCE);
            }
            return log.getErrContent();
        }

        private static void handOff(MySqlLockBackend backend, String name) {
            Holder owner = holder();
            get(backend.tryAcquire(command(name, owner)).then(backend.enqueue(command(name, holder()), CHECK)));
            StepVerifier.create(backend.signals())
                    .expectNext(new WaitSignal.Recheck())
                    .then(() -> get(backend.release(name, owner)))
                    .expectNextMatches(WaitSignal.HandOff.class::isInstance)
                    .thenCancel()
                    .verify(PATIENCE);
        }
    }
}
