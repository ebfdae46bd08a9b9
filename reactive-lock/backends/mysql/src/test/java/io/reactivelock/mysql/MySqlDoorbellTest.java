package io.reactivelock.mysql;

import static io.reactivelock.Answers.assertFails;
import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.mysql.MySqlFixture.CHECK;
import static io.reactivelock.mysql.MySqlFixture.command;
import static io.reactivelock.mysql.MySqlFixture.renewal;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.Grants;
import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.spi.AttemptResult.Queued;
import io.reactivelock.spi.WaitSignal;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;

/** The delivery of signals, and the statements that a ring can reach. */
@Tag("full")
class MySqlDoorbellTest {
    private static final String SLEEPING =
            "SELECT id FROM information_schema.processlist WHERE db = DATABASE() AND " + MySqlFixture.ASLEEP;

    @RegisterExtension
    static final MySqlExtension MYSQL = new MySqlExtension();

    @AutoClose
    private final MySqlFixture fixture = new MySqlFixture(MYSQL.server());

    @Test
    @DisplayName("F3: a ring ends the sleep, so the waiters of a listening client never poll")
    void aRingWakesTheListener() {
        // far more hand-offs than the three that would show missing rings
        assertThat(checkIntervalsDuringHandOffs(fixture.backend, 8)).containsOnly(CHECK);
    }

    @Test
    @DisplayName("F8: without the right to ring, hand-offs still arrive, and then waiters poll")
    void pollsWithoutTheRight() {
        MySqlLockBackend other = fixture.backendOn(MYSQL.server().newUser(fixture.database, "ALL"));

        waitUntil("waiters poll", () -> checkIntervalsDuringHandOffs(other, 1).contains(Duration.ofMillis(125)));
    }

    /** Hands locks to the waiters of a sleeping listener, and returns their check intervals. */
    private List<Duration> checkIntervalsDuringHandOffs(MySqlLockBackend waiting, int handOffs) {
        List<Duration> intervals = new ArrayList<>();
        for (int i = 0; i < handOffs; i++) {
            Holder owner = holder();
            String name = owner.toString();
            fixture.tryAcquire(name, owner);
            Duration interval = ((Queued) get(waiting.enqueue(command(name, holder()), CHECK))).checkAfter();
            intervals.add(interval);
            if (interval.equals(CHECK)) {
                StepVerifier.create(waiting.signals())
                        .expectNext(new WaitSignal.Recheck())
                        .then(this::awaitSleep)
                        .then(() -> fixture.release(name, owner))
                        .expectNextMatches(WaitSignal.HandOff.class::isInstance)
                        .thenCancel()
                        .verify(PATIENCE);
            }
        }
        return intervals;
    }

    private void awaitSleep() {
        MySqlDatabase root = MYSQL.server().rootIn(fixture.database);
        waitUntil("the listener sleeps", () -> !root.execute(SLEEPING).isEmpty());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @DisplayName("H18: on MariaDB, where a ring and a SLEEP can block each other, the listener uses no SLEEP")
    void avoidsTheSleepOfMariaDb(boolean unusualMode) {
        boolean mariaDb = MYSQL.server().flavour() == MySqlFlavour.MARIADB;
        String mode = !unusualMode ? "" : mariaDb ? "ORACLE" : "ANSI";
        try (MySqlFixture own =
                new MySqlFixture(MYSQL.server(), MySqlFixture.DRIVER, "SET sql_mode = '" + mode + "'")) {
            MySqlDatabase root = MYSQL.server().rootIn(own.database);
            Disposable listening = own.backend.signals().subscribe();
            own.tryAcquire("a", holder());
            own.enqueue("a", holder());
            String state = mariaDb ? "MASTER_GTID_WAIT" : "User sleep";

            waitUntil(
                    "the listener waits in " + state,
                    () -> !root.execute(SLEEPING + " AND state LIKE '%" + state + "%'")
                            .isEmpty());
            listening.dispose();
        }
    }

    @Test
    @DisplayName("H18: a storm of rings loses no signal, repeats none, and fails no other statement")
    void survivesAStorm() {
        List<Holder> waiters = Stream.generate(Grants::holder).limit(200).toList();
        List<Holder> handed = new CopyOnWriteArrayList<>();
        Disposable listening = fixture.backend
                .signals()
                .ofType(WaitSignal.HandOff.class)
                .subscribe(signal -> handed.add(signal.holder()));
        get(fixture.backend.signals().next());

        Flux.fromIterable(waiters).flatMap(this::handOffTo, 16).blockLast(PATIENCE);

        waitUntil(
                "all signals are deleted",
                () -> fixture.query("SELECT id FROM reactive_lock_signal").isEmpty());
        waitUntil("all signals have arrived", () -> handed.size() >= waiters.size());
        listening.dispose();
        assertThat(handed).containsExactlyInAnyOrderElementsOf(waiters);
    }

    private Mono<Boolean> handOffTo(Holder waiter) {
        Holder owner = holder();
        String name = owner.toString();
        return fixture.backend
                .tryAcquire(command(name, owner))
                .then(fixture.backend.enqueue(command(name, waiter), PATIENCE))
                .thenMany(fixture.backend.renew(List.of(renewal(name, owner))))
                .then(fixture.backend.release(name, owner));
    }

    @Test
    @DisplayName("H18, F8: a listener whose statements change their session takes no bell, and its waiters poll")
    void avoidsSharedSessions() {
        ConnectionFactory plain = fixture.factory(fixture.database);
        Mono<Connection> session = Mono.from(plain.create());
        Mono<Connection> multiplexed = Mono.zip(session, session, MySqlDoorbellTest::alternating);
        MySqlLockBackend backend =
                fixture.own(MySqlLockBackend.create(fixture.pool, MySqlFixture.factory(plain, multiplexed)));
        fixture.tryAcquire("a", holder());

        assertFails(backend.signals(), Kind.PERMANENT, "a proxy shares the session");
        assertThat(get(backend.signals().next())).isEqualTo(new WaitSignal.Recheck());

        assertThat(((Queued) get(backend.enqueue(command("a", holder()), CHECK))).checkAfter())
                .isEqualTo(Duration.ofMillis(125));
        assertThat(fixture.query("SELECT IS_USED_LOCK(CONCAT('reactive_lock_bell:', HEX(client))) IS NULL"
                        + " FROM reactive_lock_waiter"))
                .isEqualTo("1");
    }

    /** Sends statements to two real sessions in turn, as a proxy that pins no session may. */
    static Connection alternating(Connection first, Connection second) {
        AtomicInteger sent = new AtomicInteger();
        Class<?>[] types = {Connection.class};
        return (Connection) Proxy.newProxyInstance(
                Connection.class.getClassLoader(), types, (self, method, values) -> switch (method.getName()) {
                    case "close" -> Mono.when(first.close(), second.close());
                    case "createStatement" -> method.invoke(sent.getAndIncrement() % 2 == 0 ? first : second, values);
                    default -> method.invoke(first, values);
                });
    }

    @Test
    @DisplayName("H18, F6: a new session has a new address, which a holder reports with its renewal")
    void changesItsAddress() {
        Holder holder = holder();
        fixture.tryAcquire("a", holder);
        String address = "SELECT HEX(client) FROM reactive_lock";
        String first = fixture.query(address);
        String session = "SELECT IS_USED_LOCK(CONCAT('reactive_lock_session:', HEX(client))) FROM reactive_lock";

        StepVerifier.create(fixture.backend.signals())
                .expectNext(new WaitSignal.Recheck())
                .then(() -> fixture.enqueue("a", holder()))
                .then(this::awaitSleep)
                .then(() -> fixture.execute("KILL CONNECTION " + fixture.query(session)))
                .expectError(LockBackendException.class)
                .verify(PATIENCE);
        get(fixture.backend.signals().next());
        fixture.backend.renew(List.of(renewal("a", holder))).blockLast(PATIENCE);

        assertThat(fixture.query(address)).isNotEqualTo(first);
        assertThat(fixture.query(session)).containsOnlyDigits();
    }

    @Test
    @DisplayName("G7: close ends the listener's session, even if its factory is a pool")
    void closesItsSession() {
        MySqlLockBackend backend = fixture.own(MySqlLockBackend.create(fixture.pool, fixture.pool));
        get(backend.tryAcquire(command("a", holder())));
        String free = "SELECT IS_FREE_LOCK(CONCAT('reactive_lock_session:', HEX(client))) FROM reactive_lock";
        get(backend.signals().next());
        assertThat(fixture.query(free)).isEqualTo("0");

        backend.close().block(PATIENCE);

        waitUntil("the session has ended", () -> fixture.query(free).equals("1"));
        assertFails(backend.signals(), Kind.PERMANENT, "the backend is closed");
    }
}
