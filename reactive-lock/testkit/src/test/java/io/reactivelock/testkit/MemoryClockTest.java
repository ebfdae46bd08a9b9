package io.reactivelock.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.memory.MemoryLockBackend;
import io.reactivelock.spi.LockNotes;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

class MemoryClockTest {
    private static final Duration HOUR = Duration.ofHours(1);

    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final MemoryLockBackend store = new MemoryLockBackend();
    private final LockClient locks =
            LockClient.create(store, LockClientOptions.defaults().scheduler(time));

    @Test
    void aHoldExpiresByTheClockOfTheClient() {
        for (LockRequest request :
                List.of(LockRequest.of("lock"), LockRequest.of("permits").permits(1))) {
            Mono<Boolean> ran = locks.tryWithLock(request.leaseTime(HOUR).holdAtLeast(HOUR), _ -> Mono.just(true))
                    .hasElement();
            assertThat(ran.block()).isTrue();
            assertThat(ran.block()).isFalse();
            time.advanceTimeBy(HOUR.plusMinutes(1));
            assertThat(ran.block()).isTrue();
        }
    }

    @Test
    void aNoteExpiresByTheClockOfTheClient() {
        LockNotes notes = store.notes().orElseThrow();
        assertThat(notes.write("note", 1, "text", HOUR).block()).isTrue();
        time.advanceTimeBy(HOUR);

        assertThat(notes.read("note").block()).isNull();
    }
}
