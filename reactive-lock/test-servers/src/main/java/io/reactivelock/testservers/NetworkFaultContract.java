package io.reactivelock.testservers;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Holder;
import io.reactivelock.Lease;
import io.reactivelock.LeaseLoss;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.AttemptResult.Busy;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.testkit.ContractTime;
import io.reactivelock.testkit.LockBackendContract;
import io.reactivelock.testservers.TcpFaults.Cut;
import java.time.Duration;
import java.util.List;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import reactor.util.retry.Retry;

/**
 * Contract tests for a backend on a failing network, in addition to the {@link LockBackendContract}. Implement this
 * interface in a test class, and open the proxy and the backends before each test. The class inherits the tests. Ids
 * such as A2 refer to the rules of the specification.
 */
public interface NetworkFaultContract extends KilledClientContract {
    /**
     * Returns the distance in bytes between two tested cut points. 1 tests every byte. Each cut costs one connection.
     */
    int bytesBetweenCuts();

    @ParameterizedTest
    @EnumSource
    @DisplayName("A2: an acquire cut at any byte of its request or reply yields one grant and one token")
    default void acquiresOnce(Cut cut) {
        acquireOnce();
        long requests = proxy().requestBytes();
        long replies = proxy().replyBytes();
        acquireOnce();
        requests = proxy().requestBytes() - requests;
        replies = proxy().replyBytes() - replies;

        cutting(requests, n -> proxy().cutAfterRequestBytes(n, cut), this::acquireOnce);
        cutting(replies, n -> proxy().cutAfterReplyBytes(n, cut), this::acquireOnce);
    }

    private void acquireOnce() {
        String name = LockBackendContract.newName();
        Holder holder = LockBackendContract.newHolder();
        Mono<AttemptResult> attempt = untilAnswered(backend().tryAcquire(command(name, holder)));
        long token = await(attempt.cast(Granted.class)).token();
        proxy().heal();

        assertThat(await(attempt.cast(Granted.class)).token()).isEqualTo(token);
        assertThat(await(direct().tryAcquire(command(name, LockBackendContract.newHolder()))))
                .isInstanceOf(Busy.class);
        assertThat(await(untilAnswered(backend().release(name, holder)))).isTrue();
        assertThat(takeWhenFree(name, LockBackendContract.newHolder())).isGreaterThan(token);
    }

    @ParameterizedTest
    @EnumSource
    @DisplayName("C3: a release with a lost reply frees the lock once, returns true, and spares the next holder")
    default void releasesOnce(Cut cut) {
        String name = LockBackendContract.newName();
        Holder first = LockBackendContract.newHolder();
        Holder successor = LockBackendContract.newHolder();
        await(backend().tryAcquire(command(name, first)).cast(Granted.class));
        proxy().swallowReplies();

        Mono<Boolean> release = untilAnswered(backend().release(name, first)).cache();
        Disposable running = release.subscribe();
        takeWhenFree(name, successor);
        proxy().heal();
        proxy().cut(cut);

        assertThat(await(release)).isTrue();
        assertThat(await(direct().renew(List.of(renewal(name, successor))).single()))
                .isInstanceOf(RenewalResult.Renewed.class);
        running.dispose();
    }

    @ParameterizedTest
    @EnumSource
    @DisplayName("B6: renewals cut at any byte of their reply report the correct result for every lease")
    default void renewsTruly(Cut cut) {
        String name = LockBackendContract.newName();
        Holder own = LockBackendContract.newHolder();
        Holder other = LockBackendContract.newHolder();
        await(backend().tryAcquire(command(name, own)).cast(Granted.class));
        Mono<List<RenewalResult>> renewal = untilAnswered(backend()
                .renew(List.of(renewal(name, own), renewal(name, other)))
                .collectList());
        await(renewal);
        long replies = proxy().replyBytes();
        await(renewal);
        replies = proxy().replyBytes() - replies;

        cutting(replies, n -> proxy().cutAfterReplyBytes(n, cut), () -> {
            assertThat(await(renewal))
                    .hasSize(2)
                    .hasAtLeastOneElementOfType(RenewalResult.Renewed.class)
                    .contains(new RenewalResult.Lost(other));
            proxy().heal();
        });
    }

    @ParameterizedTest
    @EnumSource
    @DisplayName("F1, F6: a waiter gets a lock that was released while its connection was broken")
    default void waitsThroughABreak(Cut cut) {
        String name = LockBackendContract.newName();
        Holder first = LockBackendContract.newHolder();
        await(direct().tryAcquire(command(name, first)).cast(Granted.class));
        LockClient client = LockClient.create(backend());
        Mono<Lease> waiter = client.acquire(
                        LockRequest.of(name).leaseTime(longLeaseTime()).waitTime(Duration.ofMinutes(1)))
                .cache();
        long requests = proxy().requestBytes();
        Disposable waiting = waiter.subscribe();
        proxy().whenRequestBytes(requests + 1).block(Duration.ofMinutes(2));

        proxy().refuse();
        proxy().cut(cut);
        assertThat(await(direct().release(name, first))).isTrue();
        proxy().heal();

        assertThat(await(waiter).isValid()).isTrue();
        waiting.dispose();
        await(client.close().thenReturn(true));
    }

    @Test
    @DisplayName("B1, B7: a disconnected client loses its lease before the server grants the lock again")
    default void losesItsLeaseInTime() {
        String name = LockBackendContract.newName();
        LockClient client = LockClient.create(backend());
        Lease lease = await(
                client.acquire(LockRequest.of(name).leaseTime(longLeaseTime()).waitTime(Duration.ofMinutes(2))));

        // A slow server lets the short lease expire before it is confirmed. The client then releases the long one.
        if (await(lease.renewFor(leaseTime()))) {
            proxy().refuse();
            proxy().cut(Cut.RESET);
        }
        Mono<Boolean> heldAsAnotherGotIt = whenFree(name, LockBackendContract.newHolder())
                .map(token -> lease.isValid())
                .cache();
        Disposable other = heldAsAnotherGotIt.subscribe();

        assertThat(await(lease.lost()).reason()).isEqualTo(LeaseLoss.Reason.EXPIRED);
        assertThat(await(heldAsAnotherGotIt)).isFalse();
        other.dispose();
        proxy().heal();
        await(client.close().thenReturn(true));
    }

    private void cutting(long length, LongConsumer cut, Runnable call) {
        for (long n = 1; n <= length; n += bytesBetweenCuts()) {
            cut.accept(n);
            call.run();
        }
    }

    private long takeWhenFree(String name, Holder holder) {
        return await(whenFree(name, holder));
    }

    private Mono<Long> whenFree(String name, Holder holder) {
        return direct().tryAcquire(command(name, holder))
                .ofType(Granted.class)
                .map(Granted::token)
                .repeatWhenEmpty(busy -> busy.delayElements(Duration.ofMillis(5)));
    }

    private AcquireCommand command(String name, Holder holder) {
        return new AcquireCommand(name, holder, longLeaseTime(), 0, 1);
    }

    private Renewal renewal(String name, Holder holder) {
        return new Renewal(name, holder, longLeaseTime());
    }

    /** Retries with the same holder after transient errors, as the client does. */
    private static <T> Mono<T> untilAnswered(Mono<T> call) {
        return call.retryWhen(Retry.fixedDelay(Integer.MAX_VALUE, Duration.ofMillis(1))
                .filter(e -> e instanceof LockBackendException failure && failure.isTransient()));
    }

    private static <T> T await(Mono<T> value) {
        return ContractTime.real().await(value);
    }
}
