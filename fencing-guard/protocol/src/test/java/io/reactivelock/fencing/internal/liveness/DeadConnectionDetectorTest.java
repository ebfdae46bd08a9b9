package io.reactivelock.fencing.internal.liveness;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.fencing.internal.session.PendingCalls;
import io.reactivelock.fencing.internal.session.SqlSession;
import io.reactivelock.sql.internal.IdleConnectionValidator;
import io.reactivelock.sql.internal.drivers.DriverSocket;
import io.reactivelock.sql.internal.drivers.LostPackets;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.test.scheduler.VirtualTimeScheduler;

/** The detector's decisions in virtual time, with scripted answers. {@code SilenceContract} asks real servers. */
class DeadConnectionDetectorTest {

    private static final Duration LIMIT = Duration.ofMinutes(5);
    private static final Duration HOUR = Duration.ofHours(1);
    private static final DriverSocket.Ports PORTS = new DriverSocket.Ports(0xC350, 0x1538);

    enum Server {
        WORKS,
        SHOWS_NO_WORK,
        REFUSES_LOGINS,
        IS_SILENT
    }

    private final VirtualTimeScheduler time = VirtualTimeScheduler.getOrSet();
    private final Object source = new Object();
    private final List<String> events = new ArrayList<>();
    private final List<Long> logins = new ArrayList<>();

    private Server server = Server.SHOWS_NO_WORK;
    private Mono<?> readingTakes = Mono.empty();
    private int repeats;
    private int questions;
    private int readings;
    private boolean hasKeepAlive;

    private final DriverSocket wire = scripted(DriverSocket.class, (method, arguments) -> switch (method) {
        case "traffic" -> 0L;
        case "ports" -> Optional.of(PORTS);
        case "keepAlive" -> {
            hasKeepAlive = true;
            yield (Runnable) () -> hasKeepAlive = false;
        }
        default -> throw new AssertionError("the detector has called " + method);
    });

    private final SqlSession<?> session = scripted(SqlSession.class, (method, arguments) -> switch (method) {
        case "socket" -> Optional.of(wire);
        case "cut" -> events.add("cut");
        case "close" -> {
            ((Runnable) arguments[2]).run();
            yield true;
        }
        default -> throw new AssertionError("the detector has called " + method);
    });

    private final DeadConnectionDetector detector = detector(LIMIT);
    private final PendingCalls pendingCalls = detector.on(session);

    private DeadConnectionDetector detector(Duration limit) {
        ProbeSource<?> pool = scripted(ProbeSource.class, (method, arguments) -> switch (method) {
            case "source" -> source;
            case "connectOutsidePool" -> login();
            default -> throw new AssertionError("the detector has called " + method);
        });
        SessionInspector inspector = (other, silent, seconds) -> {
            questions++;
            return Mono.just(server == Server.WORKS);
        };
        return new DeadConnectionDetector(
                limit,
                new SessionActivityProbe(pool, inspector),
                wires -> readSockets(),
                new IdleConnectionValidator(borrowed -> Mono.fromRunnable(() -> events.add("others tested"))));
    }

    private Mono<?> login() {
        logins.add(time.now(TimeUnit.SECONDS));
        return switch (server) {
            case WORKS, SHOWS_NO_WORK -> Mono.just(session);
            case REFUSES_LOGINS -> Mono.error(new IOException("Connection refused"));
            case IS_SILENT -> Mono.never();
        };
    }

    private Mono<LostPackets> readSockets() {
        readings++;
        String row = String.format(
                Locale.ROOT,
                "0: 0100007F:C350 0100007F:1538 01 00000020:00000000 01:00000A00 %08X 1000 0 1 2 0 20",
                repeats);
        return readingTakes.thenReturn(LostPackets.of(Set.of(PORTS), Stream.of(row)));
    }

    private static <T> T scripted(Class<T> type, BiFunction<String, Object[], Object> answers) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (self, method, arguments) -> answers.apply(method.getName(), arguments)));
    }

    @AfterEach
    void restoreTime() {
        VirtualTimeScheduler.reset();
    }

    private void waitFor(Duration length, PendingCalls.Call call) {
        pendingCalls.begin(call);
        time.advanceTimeBy(length);
    }

    private void pass(int seconds) {
        time.advanceTimeBy(Duration.ofSeconds(seconds));
    }

    @Test
    void costsNothingForCallsOfAFewSeconds() { // G13
        for (int call = 0; call < 100; call++) {
            waitFor(Duration.ofMillis(3900), PendingCalls.FOR_SERVER);
            assertThat(hasKeepAlive).isFalse();
            pendingCalls.end(PendingCalls.FOR_SERVER);
        }

        assertThat(logins).isEmpty();
        assertThat(readings).isZero();
        assertThat(events).isEmpty();
    }

    @Test
    void keepsAWorkingSessionBeyondTheLimit() { // G13
        server = Server.WORKS;

        waitFor(HOUR, PendingCalls.FOR_SERVER);

        assertThat(events).isEmpty();
        assertThat(logins).hasSizeLessThanOrEqualTo(80);
    }

    @ParameterizedTest
    @EnumSource(names = "WORKS", mode = EnumSource.Mode.EXCLUDE)
    void waitsForTheLimitWithoutProof(Server answer) { // G13, G14
        server = answer;

        waitFor(LIMIT, PendingCalls.FOR_SERVER);
        assertThat(events).isEmpty();
        pass(1);

        assertThat(events).containsExactly("cut", "others tested");
        assertThat(pendingCalls.isGivenUp()).isTrue();
    }

    @Test
    void closesOnlyOnProofIfTheLimitIsOff() { // G13
        detector(Duration.ZERO).on(session).begin(PendingCalls.FOR_SERVER);

        time.advanceTimeBy(HOUR);
        assertThat(events).isEmpty();
        repeats = 7;
        pass(6);

        assertThat(events).containsOnlyOnce("cut");
    }

    @Test
    void resetsASocketWhoseSevenRepeatsAreLostEvenIfItsSessionWorks() { // G13, G14
        server = Server.WORKS;
        repeats = 6;

        waitFor(Duration.ofSeconds(5), PendingCalls.FOR_SERVER);
        assertThat(events).containsExactly("others tested");
        pass(60);
        repeats = 7;
        pass(1);
        assertThat(events).containsExactly("others tested");
        pass(1);

        assertThat(events).containsOnlyOnce("cut");
    }

    @Test
    void keepsASocketWhoseLastRepeatIsAcknowledged() { // G13
        repeats = 6;
        waitFor(Duration.ofSeconds(30), PendingCalls.FOR_SERVER);

        repeats = 7;
        pass(1);
        repeats = 0;
        pass(60);

        assertThat(events).doesNotContain("cut");
    }

    @Test
    void givesFastRepeatsTheUsualTime() { // G13
        repeats = 12;

        waitFor(Duration.ofSeconds(24), PendingCalls.FOR_SERVER);
        assertThat(events).doesNotContain("cut");
        pass(1);

        assertThat(events).contains("cut");
    }

    @Test
    void dropsAProofThatArrivesAfterTheEndOfItsCall() { // G13
        repeats = 7;
        waitFor(Duration.ofSeconds(24), PendingCalls.FOR_SERVER);
        Sinks.Empty<Void> reading = Sinks.empty();
        readingTakes = reading.asMono();
        pass(1);

        pendingCalls.end(PendingCalls.FOR_SERVER);
        pendingCalls.begin(PendingCalls.FOR_SERVER);
        reading.tryEmitEmpty().orThrow();

        assertThat(events).doesNotContain("cut");
    }

    @Test
    void usesKeepAliveOnlyDuringASilence() { // G13
        waitFor(Duration.ofSeconds(5), PendingCalls.FOR_SERVER);
        assertThat(hasKeepAlive).isTrue();

        pendingCalls.end(PendingCalls.FOR_SERVER);
        pass(1);

        assertThat(hasKeepAlive).isFalse();
    }

    @Test
    void keepsAConnectionWhoseBytesMove() { // G13
        AtomicLong bytes = new AtomicLong();

        waitFor(HOUR, new PendingCalls.Call() {
            @Override
            public boolean needsServer() {
                return true;
            }

            @Override
            public long progress() {
                return bytes.incrementAndGet();
            }
        });

        assertThat(events).isEmpty();
    }

    @Test
    void keepsAConnectionWhoseReaderWantsNoRows() { // G13
        waitFor(HOUR, () -> false);

        assertThat(events).isEmpty();
        assertThat(logins).isEmpty();
    }

    @Test
    void resetsASilentSocketSoonAfterTheLossOfItsLease() { // G13, W2
        waitFor(Duration.ofSeconds(100), PendingCalls.FOR_SERVER);

        pendingCalls.setLeaseLostCheck(() -> true);
        pass(15);
        assertThat(events).isEmpty();
        pass(1);

        assertThat(events).containsExactly("cut");
    }

    @Test
    void keepsAWorkingSessionAfterTheLossOfItsLease() { // G13, W2
        server = Server.WORKS;
        pendingCalls.setLeaseLostCheck(() -> true);

        waitFor(HOUR, PendingCalls.FOR_SERVER);

        assertThat(events).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void logsInAtMostEveryTenSecondsForAllGuardsOfAPool(Server answer) { // G13
        server = answer;
        List<DeadConnectionDetector> guards =
                List.of(detector(Duration.ofSeconds(20)), detector(Duration.ofSeconds(20)));

        for (int call = 0; call < 200; call++) {
            guards.get(call % 2).on(session).begin(PendingCalls.FOR_SERVER);
            pass(1);
        }

        assertThat(logins).hasSizeGreaterThan(5);
        for (int next = 1; next < logins.size(); next++) {
            assertThat(logins.get(next) - logins.get(next - 1)).isGreaterThanOrEqualTo(10);
        }
    }

    @Test
    void asksAboutAllSilentCallsWithOneLogin() { // G13
        for (int call = 0; call < 20; call++) {
            detector.on(session).begin(PendingCalls.FOR_SERVER);
            pass(1);
        }
        pass(40);

        assertThat(logins).hasSize(1);
        assertThat(questions).isEqualTo(20);
    }

    @Test
    void endsAWaitForAConnectionAtTheLimitWithoutTouchingThePool() { // G13
        List<Throwable> errors = new ArrayList<>();
        detector.limit(Mono.never()).subscribe(null, errors::add);

        time.advanceTimeBy(LIMIT);
        assertThat(errors).isEmpty();
        pass(1);

        assertThat(errors).singleElement().isInstanceOf(TimeoutException.class);
        assertThat(logins).isEmpty();
        assertThat(events).isEmpty();
    }
}
