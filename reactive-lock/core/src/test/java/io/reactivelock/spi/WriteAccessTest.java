package io.reactivelock.spi;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

class WriteAccessTest {
    private final LockBackendException denial =
            new LockBackendException("job", Kind.PERMANENT, "denied", new SecurityException());
    private final WriteAccess access = new WriteAccess(denial::equals);

    @Test
    @DisplayName("A12: only a denial that follows an accepted write is an unknown outcome")
    void reportsTheFirstDenialAfterAWriteAsUnknown() {
        assertThatThrownBy(() -> write(Mono.error(denial))).isSameAs(denial);
        write(Mono.empty());
        assertThatThrownBy(() -> write(Mono.error(new IllegalStateException())))
                .isInstanceOf(IllegalStateException.class);

        assertThatThrownBy(() -> write(Mono.error(denial)))
                .hasMessage("lock 'job': denied")
                .hasCauseInstanceOf(SecurityException.class)
                .hasFieldOrPropertyWithValue("lockName", "job")
                .hasFieldOrPropertyWithValue("kind", Kind.UNKNOWN);
        assertThatThrownBy(() -> write(Mono.error(denial))).isSameAs(denial);
    }

    private void write(Mono<Void> request) {
        access.observe(request, error -> denial.asUnknown()).block(Duration.ZERO);
    }
}
