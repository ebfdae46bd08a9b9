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

    private long held() {
        return NAMES.stream().filter(name -> server.heldBy(name).isPresent()).count();
    }
}
