package io.reactivelock.fencing.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.sql.internal.Doubts;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

/** The watch's decisions in virtual time, with scripted answers. {@code SilenceContract} asks real servers. */
class WatchTest {

    private static final Duration LEASE = Duration.ofSeconds(20);
    private static final Duration HOUR = Duration.ofHours(1);

    private final VirtualTimeScheduler time = VirtualTimeScheduler.getOrSet();
    private final List<String> events = new ArrayList<>();

    private Sight sight = Sight.WORKING;
    private boolean isReachable = true;
    private boolean bypassesPool = true;
    private int questions;

    private final SqlSession<?> session = scripted(SqlSession.class, (method, arguments) -> switch (method) {
        case "wire" -> Optional.empty();
        case "cut" -> events.add("cut");
        case "close" -> {
            ((Runnable) arguments[2]).run();
            yield null;
        }
        default -> throw new AssertionError("the watch has called " + method);
    });

    private final Lookout lookout = scripted(Lookout.class, (method, arguments) -> {
        questions++;
        return method.equals("look") ? Mono.just(sight) : Mono.fromRunnable(() -> events.add("session ended"));
    });

    private final Watch watch = new Watch(
            scripted(ProbeSource.class, (method, arguments) -> switch (method) {
                case "beside" -> isReachable ? Mono.just(session) : Mono.never();
                case "bypassesPool" -> bypassesPool;
                default -> false;
            }),
            lookout,
            Duration.ofSeconds(30),
            new Doubts(borrowed -> Mono.fromRunnable(() -> events.add("others tested"))));

    private final Waits waits = watch.on(session);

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

    private void waitFor(Duration length, Waits.Wait call) {
        waits.under(() -> LEASE);
        waits.begin(call);
        time.advanceTimeBy(length);
    }

    @Test
    void asksNothingAboutQuickCalls() { // G13
        for (int call = 0; call < 100; call++) {
            waitFor(Duration.ofMillis(900), Waits.FOR_SERVER);
            waits.end(Waits.FOR_SERVER);
        }

        assertThat(questions).isZero();
    }

    @ParameterizedTest
    @EnumSource(names = {"WORKING", "HIDDEN"})
    void keepsAConnectionWithoutEvidenceAgainstIt(Sight answer) { // G13
        sight = answer;

        waitFor(HOUR, Waits.FOR_SERVER);

        assertThat(events).isEmpty();
        assertThat(questions).isEqualTo(HOUR.toSeconds() / 4);
    }

    @ParameterizedTest
    @EnumSource(names = {"WAITING", "SENDING", "GONE"})
    void givesUpAtTheThirdAnswer(Sight answer) { // G13, G14
        sight = answer;

        waitFor(Duration.ofSeconds(3), Waits.FOR_SERVER);
        assertThat(events).isEmpty();
        time.advanceTimeBy(Duration.ofSeconds(1));

        assertThat(events).containsExactly("cut", "others tested", "session ended");
    }

    @Test
    void keepsAConnectionWhoseBytesMove() { // G13
        sight = Sight.WAITING;
        AtomicLong bytes = new AtomicLong();

        waitFor(HOUR, new Waits.Wait() {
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
    void blamesOnlyAMissingSessionWhileTheApplicationHoldsTheConnectionUp() { // G13
        sight = Sight.WAITING;
        waits.hold();

        waitFor(HOUR, Waits.FOR_SERVER);
        assertThat(events).isEmpty();
        sight = Sight.GONE;
        time.advanceTimeBy(Duration.ofSeconds(7));

        assertThat(events).contains("cut");
    }

    @Test
    void waitsALeaseTimeForAnUnreachableServerOnlyOnce() { // G13
        isReachable = false;

        waitFor(LEASE, Waits.FOR_SERVER);
        assertThat(events).isEmpty();
        time.advanceTimeBy(Duration.ofSeconds(1));
        assertThat(events).containsExactly("cut");

        Waits next = watch.on(session);
        next.under(() -> LEASE);
        next.begin(Waits.FOR_SERVER);
        time.advanceTimeBy(Duration.ofSeconds(4));
        assertThat(events).containsExactly("cut", "cut");
    }

    @Test
    void doesNotTakeAnExhaustedPoolForAnUnreachableServerUntilTheLeaseIsLost() { // G13, W2
        isReachable = false;
        bypassesPool = false;

        waitFor(HOUR, Waits.FOR_SERVER);
        assertThat(events).isEmpty();
        waits.hurryIf(() -> true);
        time.advanceTimeBy(Duration.ofSeconds(1));

        assertThat(events).containsExactly("cut");
    }

    @Test
    void looksOnOtherNodesOfAClusterForALeaseTime() { // G13
        sight = Sight.ELSEWHERE;

        waitFor(LEASE, Waits.FOR_SERVER);
        assertThat(events).isEmpty();
        time.advanceTimeBy(Duration.ofSeconds(2));

        assertThat(events).contains("cut");
    }
}
