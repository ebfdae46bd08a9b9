package io.reactivelock.testservers;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Holder;
import io.reactivelock.Lease;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.ContractTime;
import io.reactivelock.testkit.LockBackendContract;
import io.reactivelock.testservers.LostReplies.Trial;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Signal;
import reactor.util.retry.Retry;

/**
 * Contract tests for a request that has its effect and loses its reply, while whatever follows is repeated or refused.
 * They cover locks, and permits if the backend has them. Implement this interface in a test class, and open the proxy
 * and the backends before each test. The class inherits the tests.
 */
public interface LostReplyContract {
    /** Returns the proxy between {@link #backend()} and its server. */
    TcpProxy proxy();

    /** Returns the backend under test, which connects only through the proxy. A client of the contract may close it. */
    LockBackend backend();

    /** Returns a second backend on the same server that bypasses the proxy. The contract does not close it. */
    LockBackend direct();

    /** Returns the states in which the server rejects a repeated request. The contract adds the network's refusal. */
    List<Refusal> refusals();

    /** Returns a lease time that outlasts the wait for a lock that stayed behind. Defaults to ten minutes. */
    default Duration lastingLeaseTime() {
        return Duration.ofMinutes(10);
    }

    @Test
    @DisplayName("A4, A12: a try with a lost reply yields its lease or an unknown outcome, and leaves no lock behind")
    default void reportsTheEffectOfATry() {
        LostReplies series = new LostReplies(proxy(), refusals());
        LockClient client = LockClient.create(backend());
        series.run(() -> tryOnce(client, newRequest(), backend(), direct()));
        backend().permits().ifPresent(permits -> {
            LockBackend rival = direct().permits().orElseThrow();
            series.run(() -> tryOnce(client, newRequest().permits(1, 1), permits, rival));
        });
        await(client.close().thenReturn(true));
    }

    @Test
    @DisplayName("A12, C3: a release with a lost reply yields true or an unknown outcome, and its retry frees the lock")
    default void reportsTheEffectOfARelease() {
        LostReplies series = new LostReplies(proxy(), refusals());
        series.run(() -> releaseOnce(backend(), direct()));
        backend().permits().ifPresent(permits -> {
            LockBackend rival = direct().permits().orElseThrow();
            series.run(() -> releaseOnce(permits, rival));
        });
    }

    private LockRequest newRequest() {
        return LockRequest.of(LockBackendContract.newName())
                .leaseTime(lastingLeaseTime())
                .waitTime(Duration.ofMinutes(2));
    }

    private Trial<Lease> tryOnce(LockClient client, LockRequest request, LockBackend tested, LockBackend rival) {
        String name = request.name();
        Holder earlier = LockBackendContract.newHolder();
        await(takes(tested, name, earlier)); // opens the connections again
        await(untilAnswered(tested.release(name, earlier)));
        return new Trial<>(client.tryAcquire(request), outcome -> {
            Mono<Boolean> rivalTakes = takes(rival, name, LockBackendContract.newHolder());
            Lease lease = outcome.get();
            if (lease != null) {
                assertThat(await(rivalTakes))
                        .as("another client gets the held lock")
                        .isFalse();
                assertThat(await(lease.release())).as("the release").isTrue();
            } else if (!isUnknown(outcome)) {
                assertThat(outcome.isOnError()).as("a free lock is not busy").isTrue();
                assertThat(await(rivalTakes)).as("free after 'no effect'").isTrue();
            }
            awaitTaken(rivalTakes);
        });
    }

    private Trial<Boolean> releaseOnce(LockBackend tested, LockBackend rival) {
        String name = LockBackendContract.newName();
        Holder holder = LockBackendContract.newHolder();
        assertThat(await(takes(tested, name, holder))).isTrue();
        return new Trial<>(tested.release(name, holder), outcome -> {
            Mono<Boolean> rivalTakes = takes(rival, name, LockBackendContract.newHolder());
            if (outcome.isOnError() && !isUnknown(outcome)) {
                assertThat(await(rivalTakes)).as("free after 'no effect'").isFalse();
            }
            Boolean freed = outcome.isOnError() ? await(untilAnswered(tested.release(name, holder))) : outcome.get();
            assertThat(freed).as("the result of the release").isTrue();
            awaitTaken(rivalTakes);
        });
    }

    private Mono<Boolean> takes(LockBackend backend, String name, Holder holder) {
        return untilAnswered(backend.tryAcquire(new AcquireCommand(name, holder, lastingLeaseTime(), 0, 1)))
                .map(Granted.class::isInstance);
    }

    private static void awaitTaken(Mono<Boolean> takes) {
        await(takes.filter(taken -> taken).repeatWhenEmpty(busy -> busy.delayElements(Duration.ofMillis(20))));
    }

    private static boolean isUnknown(Signal<?> outcome) {
        return outcome.getThrowable() instanceof LockBackendException failure && failure.isOutcomeUnknown();
    }

    private static <T> Mono<T> untilAnswered(Mono<T> call) {
        return call.retryWhen(Retry.fixedDelay(Integer.MAX_VALUE, Duration.ofMillis(20))
                .filter(e -> e instanceof LockBackendException failure && failure.isTransient()));
    }

    private static <T> T await(Mono<T> value) {
        return ContractTime.real().await(value);
    }
}
