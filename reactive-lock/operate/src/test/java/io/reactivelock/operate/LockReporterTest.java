package io.reactivelock.operate;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Holder;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.spi.DelegatingLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockNote;
import io.reactivelock.spi.LockNotes;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

class LockReporterTest {
    private static final ClientInfo BILLING = new ClientInfo("billing", "web-4", 4021);

    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final InMemoryLockBackend server = InMemoryLockBackend.create(time);
    private final LockOperations operations = LockOperations.create(server).scheduler(time);
    private final List<String> written = new ArrayList<>();
    private boolean notesFail;
    private final LockReporter reporter = new LockReporter(counting(), BILLING, time);
    private final LockClient locks = LockClient.create(
            server, LockClientOptions.defaults().scheduler(time).observer(reporter));

    @AfterEach
    void close() {
        locks.close().subscribe();
        time.advanceTimeBy(Duration.ofMinutes(1));
    }

    @Test
    @DisplayName("O7: a holder's client is named for as long as it renews, and is forgotten later")
    void namesAHolder() {
        Lease lease = locks.acquire(LockRequest.of("job")).blockOptional().orElseThrow();
        Holder holder = operations
                .inspect("job")
                .blockOptional()
                .orElseThrow()
                .holds()
                .get(0)
                .holder();
        assertThat(operations.client(holder).block()).hasToString("billing on web-4 (4021)");

        time.advanceTimeBy(Duration.ofHours(3));
        assertThat(operations.client(holder).block()).isEqualTo(BILLING);
        assertThat(lease.release().block()).isTrue();

        time.advanceTimeBy(Duration.ofHours(3));
        assertThat(operations.client(holder).block()).isNull();
    }

    @Test
    @DisplayName("O7: a thousand lock cycles write one note")
    void writesNoNotePerLock() {
        for (int i = 0; i < 1_000; i++) {
            locks.withLock(LockRequest.of("order:" + i), lease -> Mono.empty()).block();
        }
        assertThat(written).hasSize(1);
    }

    @Test
    @DisplayName("O7: a note that cannot be written affects no lock")
    void survivesAFailedNote() {
        notesFail = true;
        assertThat(locks.withLock(LockRequest.of("job"), lease -> Mono.just("done"))
                        .block())
                .isEqualTo("done");
        assertThat(written).hasSize(1);
    }

    @Test
    @DisplayName("O7: rejected writes are noted once per second, and a resource cannot forge other fields")
    void notesRefusals() {
        for (int i = 0; i < 100; i++) {
            reporter.refused(new StaleTokenException("stock\nmallory", 7, 9, null));
            time.advanceTimeBy(Duration.ofMillis(20));
        }
        assertThat(written).hasSize(2);
        assertThat(operations.events().block()).singleElement().satisfies(event -> {
            assertThat(event.kind()).isEqualTo(LockEvent.Kind.REFUSED);
            assertThat(List.of(event.name(), event.actor(), event.detail()))
                    .containsExactly("stock mallory", "billing on web-4 (4021)", "the fence is at 9");
        });
    }

    private LockBackend counting() {
        LockNotes notes = server.notes().orElseThrow();
        return new DelegatingLockBackend(server) {
            @Override
            public Optional<LockNotes> notes() {
                return Optional.of(new LockNotes() {
                    @Override
                    public Mono<Boolean> write(String name, long token, String text, Duration kept) {
                        written.add(name);
                        return notesFail
                                ? Mono.error(new IllegalStateException("permission denied"))
                                : notes.write(name, token, text, kept);
                    }

                    @Override
                    public Mono<LockNote> read(String name) {
                        return notes.read(name);
                    }
                });
            }
        };
    }
}
