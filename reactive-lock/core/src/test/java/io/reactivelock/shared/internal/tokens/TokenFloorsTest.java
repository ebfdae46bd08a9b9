package io.reactivelock.shared.internal.tokens;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.LockRequest;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class TokenFloorsTest {
    private static final long NOW = 1_800_000_000_000_000L;
    private static final long TOMORROW = NOW + 86_400_000_000L;
    private static final long HUGE = 1L << 60;

    private final Holder holder = new Holder(1, ThreadLocalRandom.current().nextLong());
    private final AtomicLong nanos = new AtomicLong();
    private final TokenFloors floors = TokenFloors.of(holder.client(), nanos::get);

    private FencingToken token(String lock) {
        return new FencingToken(NOW, holder, lock);
    }

    private long floorOf(String lock) {
        return floors.lift(LockRequest.of(lock)).tokenAbove();
    }

    @Test
    void aRefusalLiftsOnlyItsLockInItsClient() { // D4
        TokenFloors other = TokenFloors.of(holder.client() ^ 1, nanos::get);

        TokenFloors.refused(token("a"), TOMORROW);

        assertThat(floorOf("a")).isEqualTo(TOMORROW);
        assertThat(floorOf("b")).isZero();
        assertThat(other.lift(LockRequest.of("a")).tokenAbove()).isZero();
        assertThat(floors.lift(LockRequest.of("a").tokenAbove(HUGE)).tokenAbove())
                .isEqualTo(HUGE);
    }

    @Test
    void aHugeFenceSpreadsOnlyAfterItHasRefusedTwoLocks() { // D4
        TokenFloors.refusedAmongOthers(token("a"), HUGE);
        TokenFloors.refusedAmongOthers(token("a"), HUGE);
        assertThat(floorOf("c")).isZero();

        TokenFloors.refused(token("b"), HUGE);

        assertThat(floorOf("c")).isEqualTo(HUGE);
    }

    @Test
    void ordinarySuccessorsAndAFenceWithoutRoomLiftNoOtherLock() { // D4
        TokenFloors.refused(token("a"), NOW + 1);
        TokenFloors.refused(token("b"), NOW + 1);
        TokenFloors.refusedAmongOthers(token("c"), NOW);
        TokenFloors.refused(token("c"), 1L << 62);

        assertThat(floorOf("c")).isZero();
    }

    @Test
    void aFloorFollowsTheGrantsUntilTheClockHasPassedIt() { // D4, D5
        TokenFloors.refusedAmongOthers(token("a"), TOMORROW);
        TokenFloors.refused(token("stray"), HUGE);
        nanos.addAndGet(TimeUnit.DAYS.toNanos(1));

        floors.granted("b", TOMORROW + 1);
        floors.granted("stray", HUGE + 1);
        assertThat(floorOf("b")).isEqualTo(TOMORROW + 1);

        floors.granted("a", TOMORROW + 3_600_000_000L);
        assertThat(floorOf("a")).isZero();
        assertThat(floorOf("b")).isZero();
    }

    @Test
    void aLockThatIsFarAheadOfTheClockDoesNotEndTheFloorOfTheOthers() { // D4
        TokenFloors.refusedAmongOthers(token("a"), TOMORROW);
        nanos.addAndGet(TimeUnit.HOURS.toNanos(23));

        floors.granted("busy", TOMORROW + 3_600_000_000L);

        assertThat(floorOf("new")).isEqualTo(TOMORROW);
    }
}
