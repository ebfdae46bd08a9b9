package io.reactivelock.testkit;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.ChangesJvm;
import io.reactivelock.LeaseLostException;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.LogCapture;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;
import reactor.test.subscriber.TestSubscriber;

@ChangesJvm("replaces the loggers")
class StalledStreamTest {
    private static final LockRequest EXPORT =
            LockRequest.of("export").leaseTime(ofSeconds(30)).reentrant();
    private static final String WARNING = "Lock 'export' is held by a stream";

    @RegisterExtension
    private final LogCapture log = new LogCapture();

    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final InMemoryLockBackend server = InMemoryLockBackend.create(time);
    private final LockClient locks =
            LockClient.create(server, LockClientOptions.defaults().scheduler(time));
    private final Flux<Integer> rows = locks.withLockMany(EXPORT, lease -> Flux.range(0, 10));

    @ParameterizedTest
    @ValueSource(ints = {0, 3})
    @DisplayName("C15: a stream without demand for a lease time logs one warning, and can continue")
    void warnsOnceAndKeepsTheStream(int demand) {
        TestSubscriber<Object> reader = subscribe(rows, demand);

        time.advanceTimeBy(ofSeconds(29));
        assertThat(log.getErrContent()).isEmpty();
        time.advanceTimeBy(ofSeconds(1));
        assertThat(log.getErrContent()).contains(WARNING, "30s", "maxHold");
        reader.request(1);
        time.advanceTimeBy(ofMinutes(5));
        reader.request(10);

        assertThat(log.getErrContent()).containsOnlyOnce(WARNING);
        assertThat(reader.getReceivedOnNext()).hasSize(10);
        assertThat(reader.isTerminatedComplete()).isTrue();
    }

    @Test
    void measuresTheStallFromTheLastElement() {
        TestSubscriber<Object> reader = subscribe(rows, 0);
        for (int i = 0; i < 5; i++) {
            reader.request(1);
            time.advanceTimeBy(ofSeconds(29));
        }
        assertThat(log.getErrContent()).isEmpty();

        time.advanceTimeBy(ofSeconds(1));

        assertThat(log.getErrContent()).contains(WARNING);
    }

    @Test
    void warnsOnceForNestedStreams() {
        subscribe(locks.tryWithLockMany(EXPORT, outer -> rows), 1);

        assertThat(logAfterFiveMinutes()).containsOnlyOnce(WARNING);
    }

    @Test
    void ignoresASlowSource() {
        subscribe(locks.withLockMany(EXPORT, lease -> Flux.never().startWith(1)), 2);

        assertThat(logAfterFiveMinutes()).isEmpty();
    }

    @Test
    void ignoresANestedStreamThatWasCancelled() {
        subscribe(
                locks.withLock(EXPORT, outer -> rows.take(1).then(Mono.never())).flux(), 1);

        assertThat(logAfterFiveMinutes()).isEmpty();
    }

    @Test
    void ignoresASubscriberThatHasReceivedTheLease() {
        subscribe(locks.withLockMany(EXPORT, lease -> Flux.never().startWith(lease)), 1);

        assertThat(logAfterFiveMinutes()).isEmpty();
    }

    @Test
    void maxHoldEndsAStalledStream() {
        TestSubscriber<Object> reader =
                subscribe(locks.withLockMany(EXPORT.maxHold(ofSeconds(20)), lease -> Flux.range(0, 10)), 1);

        assertThat(logAfterFiveMinutes()).doesNotContain(WARNING);
        assertThat(reader.expectTerminalError()).isInstanceOf(LeaseLostException.class);
        assertThat(server.heldBy("export")).isEmpty();
    }

    private String logAfterFiveMinutes() {
        time.advanceTimeBy(ofMinutes(5));
        return log.getErrContent();
    }

    private static TestSubscriber<Object> subscribe(Flux<?> stream, long demand) {
        return stream.subscribeWith(
                TestSubscriber.builder().initialRequest(demand).build());
    }
}
