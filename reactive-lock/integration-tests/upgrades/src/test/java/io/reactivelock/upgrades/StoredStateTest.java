package io.reactivelock.upgrades;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@DisplayName("A stored state")
class StoredStateTest {
    @Test
    @DisplayName("moves its times with the calendar, and keeps its other numbers")
    void doesNotAge() {
        StoredState state = new StoredState(
                Instant.parse("2027-01-15T08:00:00Z"),
                List.of(),
                List.of(List.of(
                        "2027-01-16T08:00:00.5+00:00", "1800086400123456 1800000000123", "9000000000000001 86400000")));

        assertThat(state.movedTo(Instant.parse("2030-03-17T17:46:40Z")).rows())
                .containsExactly(List.of(
                        "2030-03-18T17:46:40.5+00:00", "1900086400123456 1900000000123", "9000000000000001 86400000"));
    }

    @Test
    @DisplayName("keeps separators, binary data and empty cells in its file")
    void survivesItsFile(@TempDir Path folder) throws IOException {
        StoredState state = new StoredState(Instant.EPOCH, List.of("locks"), List.of(List.of("\t\n\0é\\x{41}$1", "")));

        state.write(folder.resolve("state"));

        assertThat(StoredState.read(folder.resolve("state"))).isEqualTo(state);
    }
}
