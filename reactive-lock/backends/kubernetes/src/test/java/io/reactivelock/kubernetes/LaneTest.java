package io.reactivelock.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

class LaneTest {
    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final Lane lane = new Lane(2, time);
    private final List<String> started = new ArrayList<>();

    private Mono<Long> request(String name) {
        return lane.run(Mono.delay(Duration.ofSeconds(1), time).doOnSubscribe(now -> started.add(name)));
    }

    @Test
    void dropsACancelledRequestOnlyWhileItIsQueued() {
        request("cancelled late").subscribe().dispose();
        request("second").subscribe();
        request("cancelled early").subscribe().dispose();
        request("last").subscribe();
        assertThat(started).containsExactly("cancelled late", "second");

        time.advanceTimeBy(Duration.ofSeconds(1));
        assertThat(started).containsExactly("cancelled late", "second", "last");
    }

    @Test
    void waitsForTheLongestPause() {
        lane.pause(Duration.ofSeconds(2));
        request("paused").subscribe();
        lane.pause(Duration.ofSeconds(5));
        lane.pause(Duration.ofSeconds(1));

        time.advanceTimeBy(Duration.ofMillis(4_999));
        assertThat(started).isEmpty();
        time.advanceTimeBy(Duration.ofMillis(1));
        assertThat(started).containsExactly("paused");
    }
}
