package io.reactivelock.internal;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Reproduces without threads a bug that a race found. */
class HandOffRaceTest {
    @Test
    @DisplayName("F10: a lock that is lost in the middle of a release is not handed to the next waiter")
    void aLossDuringAReleasePreventsTheHandOff() {
        HandOffRaces.Scene scene = new HandOffRaces.OneWaiter();
        scene.first.lease().lost().subscribe(loss -> {}, e -> {}, scene::loseLock);

        scene.release();

        assertThat(scene.outcome()).isEqualTo("second waits, third waits, lock free and asked for");
    }
}
