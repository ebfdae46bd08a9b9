package io.reactivelock.testkit;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

class SlowSubscriberTest {
    /** Renewed often, but long enough to survive any pause of a busy machine. */
    private static final LockRequest RENEWED =
            LockRequest.of("renewed").leaseTime(Duration.ofSeconds(20)).renewalInterval(Duration.ofMillis(30));

    @Test
    @DisplayName("G6, B8: a loss subscriber that blocks delays no renewal of another lease")
    void aBlockedLossSubscriberDelaysNoRenewal() throws InterruptedException {
        InMemoryLockBackend server = InMemoryLockBackend.create();
        FaultyLockBackend network = FaultyLockBackend.around(server, Schedulers.parallel());
        LockClient client = LockClient.create(network);
        CountDownLatch blocked = new CountDownLatch(4);
        CountDownLatch release = new CountDownLatch(1);
        for (int i = 0; i < 4; i++) {
            String name = "lost-" + i;
            Lease lost = acquired(client, LockRequest.of(name));
            lost.lost().subscribe(loss -> {
                blocked.countDown();
                waitFor(release);
            });
            // ends the lease explicitly: on a busy machine it could expire before the subscription, which would then
            // block this thread
            server.endLease(name);
        }
        Lease renewed = acquired(client, RENEWED);
        blocked.await();

        network.whenCalled(LockOperation.RENEW, network.calls(LockOperation.RENEW) + 6)
                .block(PATIENCE);
        assertThat(renewed.isValid()).isTrue();

        release.countDown();
        client.close().block(PATIENCE);
    }

    @Test
    @DisplayName("G6: user code that blocks as its acquire times out delays no renewal of another lease")
    void aBlockedTimeoutSubscriberDelaysNoRenewal() throws InterruptedException {
        InMemoryLockBackend server = InMemoryLockBackend.create();
        FaultyLockBackend network = FaultyLockBackend.around(server, Schedulers.parallel());
        LockClient client = LockClient.create(network);
        Lease renewed = acquired(client, RENEWED);
        CountDownLatch blocked = new CountDownLatch(1);
        CountDownLatch release = new CountDownLatch(1);
        client.acquire(RENEWED.waitTime(Duration.ofMillis(20))).subscribe(lease -> {}, e -> {
            blocked.countDown();
            waitFor(release);
        });
        blocked.await();

        network.whenCalled(LockOperation.RENEW, network.calls(LockOperation.RENEW) + 6)
                .block(PATIENCE);
        assertThat(renewed.isValid()).isTrue();

        release.countDown();
        client.close().block(PATIENCE);
    }

    private static Lease acquired(LockClient client, LockRequest request) {
        Mono<Lease> acquire = client.acquire(request);
        return Objects.requireNonNull(acquire.block());
    }

    private static void waitFor(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
