package io.reactivelock.redis;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.RedisURI;
import io.reactivelock.Lease;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.testservers.RedisServer;
import io.reactivelock.testservers.TcpFaults.Cut;
import io.reactivelock.testservers.TcpProxy;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import javax.management.JMException;
import javax.management.ObjectName;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Acquires that fail in an outage must not stay in memory. */
@Tag("nightly")
class RedisOutageTest {
    private static final LockRequest REQUEST = LockRequest.of("a").leaseTime(Duration.ofSeconds(1));

    private RedisServer server;
    private TcpProxy proxy;
    private LockClient locks;

    @BeforeEach
    void breakDown() {
        server = RedisServer.start();
        proxy = TcpProxy.to(server.host(), server.port());
        locks = LockClient.create(RedisLockBackend.create(RedisURI.create(proxy.host(), proxy.port())));
        LockRequest patient = LockRequest.of("a").waitTime(PATIENCE);
        locks.connect().then(locks.acquire(patient).flatMap(Lease::release)).block(PATIENCE.multipliedBy(2));
        proxy.refuse();
        proxy.cut(Cut.RESET);
    }

    @AfterEach
    void close() {
        locks.close().block(PATIENCE);
        proxy.close();
        server.close();
    }

    private Mono<Void> failed(long number, Duration waitTime) {
        return locks.acquire(REQUEST.name("a" + number).waitTime(waitTime))
                .onErrorComplete(LockBackendException.class)
                .then();
    }

    private void fail(int acquires) {
        Flux.range(0, acquires)
                .flatMap(i -> failed(i, Duration.ofMillis(10)), 100)
                .blockLast(PATIENCE.multipliedBy(6));
    }

    @Test
    @DisplayName("G7: acquires that fail in an outage leave no objects behind")
    void failedAcquiresLeaveNoObjectsBehind() {
        fail(500);
        long before = liveObjects();
        fail(4_000);
        waitUntil("4,000 acquires leave fewer than 400 objects", () -> liveObjects() - before < 400);
    }

    /** Counts the objects of this library and of Lettuce. The JVM collects garbage before it counts. */
    private static long liveObjects() {
        try {
            String histogram = (String) ManagementFactory.getPlatformMBeanServer()
                    .invoke(
                            new ObjectName("com.sun.management:type=DiagnosticCommand"),
                            "gcClassHistogram",
                            new Object[] {new String[0]},
                            new String[] {String[].class.getName()});
            return histogram
                    .lines()
                    .map(line -> line.trim().split("\\s+"))
                    .filter(row -> row.length > 3
                            && (row[3].startsWith("io.reactivelock.") || row[3].startsWith("io.lettuce.")))
                    .mapToLong(row -> Long.parseLong(row[1]))
                    .sum();
        } catch (JMException e) {
            throw new AssertionError(e);
        }
    }

    /** Runs a long outage on request: {@code -Dreactivelock.outage.minutes=10}. */
    @Test
    @Timeout(value = 3, unit = TimeUnit.HOURS)
    @EnabledIfSystemProperty(named = "reactivelock.outage.minutes", matches = "\\d+")
    @DisplayName("G7: at 500 acquires per second, the heap grows by at most 20 % after the first minute")
    void theHeapStaysFlatInALongOutage() {
        List<Long> kilobytes = new ArrayList<>();
        for (int minute = 0; minute < Integer.getInteger("reactivelock.outage.minutes"); minute++) {
            Flux.interval(Duration.ofMillis(20))
                    .onBackpressureBuffer()
                    .take(60 * 50)
                    .flatMap(
                            tick -> Flux.range(0, 10).flatMap(i -> failed(10 * tick + i, Duration.ofSeconds(1))),
                            10_000)
                    .blockLast(PATIENCE.plusMinutes(5));
            System.gc();
            Runtime runtime = Runtime.getRuntime();
            kilobytes.add((runtime.totalMemory() - runtime.freeMemory()) / 1_024);
            System.out.println("KB of heap after each minute: " + kilobytes);
        }
        assertThat(kilobytes.get(kilobytes.size() - 1)).isLessThan(kilobytes.get(0) * 6 / 5);
    }
}
