package io.reactivelock.fencing.r2dbc.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Sinks;
import reactor.test.scheduler.VirtualTimeScheduler;

class RowWindowTest {
    @Test
    void detectsAStallOnlyIfOneRowTakesTooLong() {
        VirtualTimeScheduler clock = VirtualTimeScheduler.create();
        List<Sinks.Empty<Void>> rows =
                Stream.generate(Sinks::<Void>empty).limit(30).toList();
        AtomicBoolean isStalled = new AtomicBoolean();
        RowWindow.untilStalled(rows.stream().map(Sinks.Empty::asMono).toList(), () -> isStalled.set(true), clock)
                .subscribe();

        for (Sinks.Empty<Void> row : rows.subList(0, 29)) {
            clock.advanceTimeBy(Duration.ofMillis(900));
            row.tryEmitEmpty();
        }
        assertThat(isStalled).isFalse();

        clock.advanceTimeBy(Duration.ofSeconds(1));
        assertThat(isStalled).isTrue();
    }
}
