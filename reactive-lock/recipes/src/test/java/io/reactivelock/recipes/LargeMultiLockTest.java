package io.reactivelock.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LeaseLostException;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

class LargeMultiLockTest {
    private static final List<String> NAMES =
            IntStream.range(0, 2_000).mapToObj(id -> "account:" + id).toList();

    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final InMemoryLockBackend server = InMemoryLockBackend.create(time);

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @DisplayName("G17: a cancellation or a lost lease first cancels the work, and then releases thousands of locks")
    void cancelsTheWorkAndThenReleasesEveryLock(boolean losesALease) {
        LockClient locks =
                LockClient.create(server, LockClientOptions.defaults().scheduler(time));
        AtomicLong heldAtCancellation = new AtomicLong();
        List<Throwable> errors = new ArrayList<>();
        Disposable call = MultiLock.of(NAMES)
                .withLocks(locks, all -> Mono.never().doOnCancel(() -> heldAtCancellation.set(held())))
                .subscribe(null, errors::add);
        time.advanceTime();
        assertThat(held()).isEqualTo(NAMES.size());

        if (losesALease) {
            server.endLease(NAMES.get(1));
        } else {
            call.dispose();
        }
        time.advanceTime();

        int lost = losesALease ? 1 : 0;
        assertThat(heldAtCancellation).hasValue(NAMES.size() - lost);
        assertThat(held()).isZero();
        assertThat(errors).hasSize(lost).allMatch(LeaseLostException.class::isInstance);
        time.dispose();
    }

    @Test
    @DisplayName("G17, E2: thousands of locks advance in one call, also after a rejection, and are all released")
    void advancesThousandsOfLocksTogether() {
        LockClient locks =
                LockClient.create(server, LockClientOptions.defaults().scheduler(time));
        ScriptedGuard guard = new ScriptedGuard();
        guard.fence = 1L << 40;
        List<Long> results = new ArrayList<>();

        MultiLock.of(NAMES)
                .guard(guard)
                .withLocks(locks, all -> Mono.just(held()))
                .subscribe(results::add);
        time.advanceTime();

        assertThat(results).containsExactly((long) NAMES.size());
        assertThat(guard.advances)
                .singleElement()
                .satisfies(tokens -> assertThat(tokens).containsOnlyKeys(NAMES));
        assertThat(held()).isZero();
        time.dispose();
    }

    private long held() {
        return NAMES.stream().filter(name -> server.heldBy(name).isPresent()).count();
    }
}
