package io.reactivelock.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.reactivelock.Lease;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.test.scheduler.VirtualTimeScheduler;

/** The rules of {@link LockRequest#permits(int)}, in virtual time. */
class PermitLimitTest {
    private static final LockRequest EXPORT = LockRequest.of("export");

    @AutoClose("dispose")
    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();

    private final LockClient locks = LockClient.create(
            InMemoryLockBackend.create(time), LockClientOptions.defaults().scheduler(time));
    private final Deque<Lease> holders = new ArrayDeque<>();

    @ParameterizedTest
    @ValueSource(ints = {1, 3, 7, 999, 1_000})
    @DisplayName("I8: a limit admits exactly that many holders")
    void admitsExactlyTheLimit(int limit) {
        assertThat(fill(limit)).isEqualTo(limit);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1_001})
    void rejectsALimitOutsideTheRange(int limit) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> assertThat(EXPORT.permits(limit)).isNull())
                .withMessage("permits must be from 1 to 1000, but was " + limit);
    }

    @Test
    @DisplayName("I9: a new limit applies as the earlier holders leave")
    void theLimitChangesWhileItHasHolders() {
        assertThat(fill(3)).isEqualTo(3);
        for (int left = 0; left < 3; left++) {
            releaseOldest();
            assertThat(fill(5)).isBetween(3, 5);
        }
        assertThat(holders).hasSize(5);

        releaseOldest();
        assertThat(fill(2)).isEqualTo(4);
    }

    @Test
    @DisplayName("I9: a plain lock is refused until an hour after the last permit")
    void aPlainLockIsRefusedWhileItsNameHasPermits() {
        assertThat(fill(1)).isEqualTo(1);
        assertRefusesPlainLock();
        releaseOldest();
        assertRefusesPlainLock();
        assertThat(fill(1)).isEqualTo(1);
        releaseOldest();

        time.advanceTimeBy(Duration.ofHours(1));

        assertThat(attempt(EXPORT).getNow(null)).isNotNull();
    }

    private void assertRefusesPlainLock() {
        assertThat(attempt(EXPORT))
                .failsWithin(Duration.ZERO)
                .withThrowableThat()
                .withCauseInstanceOf(LockBackendException.class)
                .withMessageContaining("would not exclude each other");
    }

    /** Takes permits until none is left, and returns the number of all holders. */
    private int fill(int limit) {
        LockRequest permit = EXPORT.permits(limit);
        for (Lease lease = attempt(permit).getNow(null);
                lease != null;
                lease = attempt(permit).getNow(null)) {
            holders.add(lease);
        }
        return holders.size();
    }

    private CompletableFuture<@Nullable Lease> attempt(LockRequest request) {
        CompletableFuture<@Nullable Lease> result = locks.tryAcquire(request).toFuture();
        time.advanceTime();
        return result;
    }

    private void releaseOldest() {
        holders.remove().release().subscribe();
        time.advanceTime();
    }
}
