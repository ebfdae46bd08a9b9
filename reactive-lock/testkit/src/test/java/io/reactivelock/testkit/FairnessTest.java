package io.reactivelock.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

/** Tests fairness between clients that each hand the lock off to their own waiters, on a network with a delay. */
class FairnessTest {
    private static final LockRequest REQUEST = LockRequest.of("hot").waitTime(Duration.ofMinutes(1));
    private static final Duration DELAY = Duration.ofMillis(1);
    private static final Duration HOLD = Duration.ofMillis(1);

    @ParameterizedTest(name = "{0} clients with {1} waiters each")
    @CsvSource({"2, 1", "2, 50", "4, 10", "16, 1", "16, 20"})
    @DisplayName("F11: no client starves another")
    void noClientStarvesAnother(int clients, int waiters) {
        int[] grants = grants(clients, waiters, waiters);
        assertThat((double) min(grants) / max(grants)).isGreaterThan(0.8);
    }

    @ParameterizedTest(name = "one waiter beside {0}")
    @CsvSource({"10", "100"})
    @DisplayName("F11: a client with one waiter gets its turn beside a client with many")
    void servesAClientWithOneWaiter(int waiters) {
        int[] grants = grants(2, 1, waiters);
        // the other client yields after a tenth of its limit, which is 10 leases
        assertThat(grants[0]).isGreaterThanOrEqualTo(max(grants) / 10 - 1);
    }

    /** A limit of 5 ms is what release 2027-01-09 applies while others wait. */
    @ParameterizedTest(name = "calls of {0} ms, beside limits of {1} and {2} ms")
    @CsvSource({"1, 50, 50", "6, 50, 50", "30, 50, 50", "80, 50, 50", "6, 50, 5"})
    @DisplayName("F11: a quiet client waits for at most the hand-off time and one call of each busy client")
    void limitsTheWaitOfAQuietClient(long callMillis, long oneLimit, long otherLimit) {
        VirtualTimeScheduler time = VirtualTimeScheduler.create();
        InMemoryLockBackend server = InMemoryLockBackend.create(time);
        LockClientOptions options = LockClientOptions.defaults().scheduler(time);
        Duration call = Duration.ofMillis(callMillis);
        Duration longest = Duration.ZERO;
        for (long limit : List.of(oneLimit, otherLimit)) {
            LockClient busy = remote(server, time, options.localHandOff(100, Duration.ofMillis(limit)));
            Flux.range(0, 20)
                    .flatMap(caller -> busy.withLock(REQUEST, lease -> Mono.delay(call, time))
                            .repeat())
                    .subscribe();
            longest = longest.plusMillis(limit).plus(call).plus(DELAY.multipliedBy(2));
        }
        LockClient quiet = remote(server, time, options);
        List<Long> waits = new ArrayList<>();

        quiet.withLock(REQUEST, lease -> Mono.just(1))
                .elapsed(time)
                .delaySubscription(Duration.ofMillis(37), time)
                .repeat(19)
                .subscribe(wait -> waits.add(wait.getT1()));
        time.advanceTimeBy(longest.plusMillis(50).multipliedBy(20));
        time.dispose();

        long ownRequests = 3 * DELAY.toMillis();
        assertThat(waits).hasSize(20);
        assertThat(Collections.max(waits)).isLessThanOrEqualTo(longest.toMillis() + ownRequests);
    }

    private static LockClient remote(InMemoryLockBackend server, VirtualTimeScheduler time, LockClientOptions options) {
        FaultyLockBackend network = FaultyLockBackend.around(server, time);
        Stream.of(LockOperation.values()).forEach(operation -> network.always(operation, LockFault.delayReply(DELAY)));
        network.delaySignals(DELAY);
        return LockClient.create(network, options);
    }

    /** Returns each client's number of grants after two seconds. */
    private static int[] grants(int clients, int waitersOfTheFirst, int waitersOfTheOthers) {
        VirtualTimeScheduler time = VirtualTimeScheduler.create();
        InMemoryLockBackend server = InMemoryLockBackend.create(time);
        int[] grants = new int[clients];
        for (int i = 0; i < clients; i++) {
            int index = i;
            LockClient client =
                    remote(server, time, LockClientOptions.defaults().scheduler(time));
            Mono<Integer> cycle =
                    client.withLock(REQUEST, lease -> Mono.delay(HOLD, time).map(held -> ++grants[index]));
            Flux.range(0, i == 0 ? waitersOfTheFirst : waitersOfTheOthers)
                    .flatMap(waiter -> cycle.repeat(), 1_000)
                    .subscribe();
        }
        time.advanceTimeBy(Duration.ofSeconds(2));
        time.dispose();
        assertThat(Arrays.stream(grants).sum()).isGreaterThan(300);
        return grants;
    }

    private static int min(int[] grants) {
        return Arrays.stream(grants).min().orElseThrow();
    }

    private static int max(int[] grants) {
        return Arrays.stream(grants).max().orElseThrow();
    }
}
