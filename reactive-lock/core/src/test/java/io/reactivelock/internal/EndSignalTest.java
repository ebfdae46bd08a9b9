package io.reactivelock.internal;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.LeaseLoss;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.Disposable;
import reactor.test.StepVerifier;

class EndSignalTest {
    private static final LeaseLoss LOSS =
            new LeaseLoss("a", new FencingToken(1, new Holder(1, 1)), LeaseLoss.Reason.EXPIRED, Duration.ZERO, null);

    private final EndSignal<LeaseLoss> signal = new EndSignal<>();

    @Test
    @DisplayName("each subscriber gets the loss when it requests, whether it subscribed before or after")
    void emitsTheLossToEarlyAndLateSubscribers() {
        List<Object> received = new ArrayList<>();
        signal.subscribe(received::add, received::add, () -> received.add("complete"));
        StepVerifier late = StepVerifier.create(signal, 0)
                .then(() -> signal.emit(LOSS))
                .expectNoEvent(Duration.ofNanos(1))
                .thenRequest(1)
                .expectNext(LOSS)
                .expectComplete()
                .verifyLater();
        late.verify(PATIENCE);
        assertThat(received).containsExactly(LOSS, "complete");
        StepVerifier.create(signal).expectNext(LOSS).verifyComplete();
    }

    @Test
    @DisplayName("a release completes it empty, even without demand")
    void completesEmptyWithoutDemand() {
        StepVerifier.create(signal, 0).then(signal::complete).verifyComplete();
        StepVerifier.create(signal).verifyComplete();
    }

    @Test
    @DisplayName("a cancelled subscriber gets no signal")
    void skipsACancelledSubscriber() {
        List<Object> received = new ArrayList<>();
        Disposable first = signal.subscribe(received::add, received::add, () -> received.add("complete"));
        signal.subscribe(received::add, received::add, () -> received.add("other"));
        first.dispose();
        signal.emit(LOSS);
        assertThat(received).containsExactly(LOSS, "other");
    }

    @Test
    @DisplayName("20,000 subscribers that come and go allocate linear memory")
    void allocatesLinearlyInTheNumberOfSubscribers() {
        ThreadMXBean threads =
                (ThreadMXBean) ManagementFactory.getPlatformMXBean(java.lang.management.ThreadMXBean.class);
        long before = threads.getCurrentThreadAllocatedBytes();
        List<Disposable> all = IntStream.range(0, 20_000)
                .mapToObj(i -> signal.subscribe(loss -> {}))
                .toList();
        all.forEach(Disposable::dispose);
        // a copy-on-write array would allocate 1.6 GB
        assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(100_000_000);
    }
}
