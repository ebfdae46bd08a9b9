package io.reactivelock.recipes;

import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

@DisplayName("I7: invalid arguments are rejected at call time, with the rule")
class RecipeArgumentsTest {
    private final LockClient locks = LockClient.create(InMemoryLockBackend.create());

    @Test
    void rejectsMissingDuplicateOrEmptyNames() {
        assertThatThrownBy(() -> MultiLock.of(List.of()))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("one or more");
        assertThatThrownBy(() -> MultiLock.of("a", "b", "a"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("names must be distinct");
        assertThatThrownBy(() -> MultiLock.of("a", "")).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void keepsTheMessageShortForManyNames() {
        List<String> names =
                IntStream.range(0, 100_000).mapToObj(i -> "item:" + i / 2).toList();
        assertThatThrownBy(() -> MultiLock.of(names)).message().hasSizeLessThan(300);
    }

    @Test
    void rejectsAnEmptyOrTooLongInstanceName() {
        for (String instance : List.of("a", "\u00e4".repeat(256))) {
            assertThatNoException().isThrownBy(() -> LeaderElection.create(locks, instance));
        }
        for (String none : List.of("", "\u00e4".repeat(257))) {
            assertThatThrownBy(() -> LeaderElection.create(locks, none))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("1 to 512 bytes");
            assertThatThrownBy(() -> LockedJob.create(locks, LockRequest.of("a"), none))
                    .isInstanceOf(IllegalArgumentException.class);
        }
    }

    @Test
    void rejectsInvalidOrUnsupportedPermits() {
        LockRequest request = LockRequest.of("a");
        for (int[] wrong : new int[][] {{0, 8}, {9, 8}, {-1, 8}, {1, 0}}) {
            assertThatThrownBy(() -> request.permits(wrong[0], wrong[1]))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("permits must be");
        }
        LockClient none = LockClient.create(new ShortLeases(InMemoryLockBackend.create()));
        assertThatThrownBy(() -> none.acquire(request.permits(1, 8)))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("no permits");
    }

    @Test
    void rejectsALeaseTimeBeyondTheBackendsLimit() {
        LockRequest tooLong = LockRequest.of("a").leaseTime(Duration.ofDays(365));
        LockClient seconds = LockClient.create(new ShortLeases(InMemoryLockBackend.create()));
        assertThatThrownBy(() -> MultiLock.of("a").terms(tooLong).withLocks(seconds, held -> Mono.empty()))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> LeaderElection.create(seconds, "one").campaign(tooLong))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void rejectsALeaderQueryOnABackendWithoutNotes() {
        LockClient silent = LockClient.create(new ShortLeases(InMemoryLockBackend.create()));
        assertThatThrownBy(() -> LeaderElection.create(silent, "one").leader(LockRequest.of("a")))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("keeps no notes");
    }
}
