package io.reactivelock.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Holder;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

class RenewalQueueTest {
    private static final Holder HOLDER = new Holder(1, 1);
    private static final Duration WRITE = Duration.ofSeconds(3);
    private static final Renewal LONG = new Renewal("queued", HOLDER, Duration.ofSeconds(30));
    private static final Renewal SHORT = new Renewal("queued", HOLDER, Duration.ofSeconds(10));

    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final List<Renewal> sent = new ArrayList<>();
    private final RenewalQueue queue = new RenewalQueue(
            renewal -> {
                sent.add(renewal);
                return Mono.delay(WRITE, time).thenReturn(new RenewalResult.Renewed(HOLDER, renewal.leaseTime()));
            },
            time);

    @BeforeEach
    void fillTheLane() {
        for (int i = 0; i < LeaseApi.RENEWALS_AT_A_TIME; i++) {
            queue.renew(new Renewal("running-" + i, HOLDER, LONG.leaseTime())).subscribe();
        }
        sent.clear();
    }

    @Test
    @DisplayName("H21: the waiting renewals of a lease share one write, which has the newest lease time")
    void sendsOneWriteForTheWaitingRenewalsOfALease() {
        CompletableFuture<?> first = queue.renew(LONG).toFuture();
        CompletableFuture<?> repeat = queue.renew(SHORT).toFuture();
        time.advanceTimeBy(WRITE.multipliedBy(2));

        assertThat(sent).containsExactly(SHORT);
        assertThat(List.of(first.join(), repeat.join()))
                .containsOnly(new RenewalResult.Renewed(HOLDER, SHORT.leaseTime()));
    }

    @Test
    @DisplayName("B1: a renewal never shares a write that has started before it")
    void joinsNoRunningWrite() {
        queue.renew(LONG).subscribe();
        time.advanceTimeBy(WRITE);
        queue.renew(SHORT).subscribe();

        assertThat(sent).containsExactly(LONG, SHORT);
    }

    @Test
    void sendsNoCancelledRenewal() {
        queue.renew(LONG).subscribe().dispose();
        time.advanceTimeBy(WRITE.multipliedBy(2));

        assertThat(sent).isEmpty();
    }
}
