package io.reactivelock.testservers;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LockClient;
import io.reactivelock.spi.LockBackend;
import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.util.Loggers;

/**
 * A contract test for a store that pauses under load. Implement this interface in a test class, and open the proxy and
 * the backend before each test. The class inherits the test, which mostly waits and takes about a minute.
 *
 * <p>The proxy delays each reply, so that the backend's connections set its capacity, and not the machine. A backend
 * that sends many requests on one connection has no such limit. Its capacity is then the rate of sixteen callers.
 * The load never exceeds a quarter of the rate without the delay, unless that is less than one call a second. A busy
 * machine thus gets less than 70 %, and keeps a reserve for the time when it becomes busier still.
 * The test has the tag {@code alone}, because that reserve is too small when the tests of other modules start.
 */
public interface OverloadContract {
    /** Returns the proxy between {@link #backend()} and its server. */
    TcpProxy proxy();

    /**
     * Returns the backend under test, which connects only through the proxy. It should have its default timeouts, and a
     * pool of at most eight connections. The contract calls this method once, and closes the result.
     */
    LockBackend backend();

    /**
     * Returns whether the backend's driver gives up a connection with each request that times out, also if that request
     * has spent its time in the driver's queue. Each call until the recovery may then log in once for every five
     * seconds of the pause. Other backends may log in 50 times in all. Defaults to false.
     */
    default boolean logsInForEachTimeout() {
        return false;
    }

    @Test
    @Tag("nightly")
    @Tag("alone")
    @DisplayName("G15: at 70 % of its capacity, a store is back at its rate within 30 s of a pause, with few logins")
    default void recoversFromAPause() {
        try (LockLoad load = new LockLoad(LockClient.create(backend()))) {
            load.connect();
            double ofMachine = load.measureCapacity();
            proxy().delayReplies(Duration.ofMillis(200));
            double capacity = load.measureCapacity();
            double rate = Math.min(0.7 * capacity, Math.max(1, ofMachine / 4));
            load.start(rate);
            assertThat(load.awaitSteadyRate(Duration.ofMinutes(2)))
                    .as("a steady rate before the pause")
                    .isPresent();

            long before = proxy().accepted();
            int callsBefore = load.arrived();
            proxy().holdReplies();
            load.runFor(LockLoad.LONGER_THAN_ALL_TIMEOUTS);
            proxy().releaseReplies();
            var recovery = load.awaitSteadyRate(Duration.ofSeconds(30));
            long logins = proxy().accepted() - before;
            int calls = load.arrived() - callsBefore;
            load.runFor(Duration.ofSeconds(3));
            long laterLogins = proxy().accepted() - before - logins;
            load.stop();
            proxy().heal();

            String rates = (int) rate + " calls a second, of a capacity of " + (int) capacity;
            Loggers.getLogger(getClass()).info("Load: {}; recovery: {}; logins: {}", rates, recovery, logins);
            assertThat(recovery)
                    .as("a steady rate after the pause, at %s", rates)
                    .isPresent();
            long pause = LockLoad.LONGER_THAN_ALL_TIMEOUTS.toSeconds();
            long most = logsInForEachTimeout() ? calls * (pause / 5 + 1) : 50;
            assertThat(logins).as("logins from the pause to the recovery").isLessThanOrEqualTo(most);
            assertThat(laterLogins).as("logins after the recovery").isLessThan(10);
        }
    }
}
