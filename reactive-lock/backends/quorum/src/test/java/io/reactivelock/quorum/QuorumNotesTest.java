package io.reactivelock.quorum;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.LockBackendException;
import io.reactivelock.spi.DelegatingLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockNote;
import io.reactivelock.spi.LockNotes;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class QuorumNotesTest {
    private static final Duration KEPT = Duration.ofMinutes(5);

    private final SimulatedServers servers = new SimulatedServers(3);
    private final LockNotes notes = notes(servers.quorum(servers.connect()));

    private static LockNotes notes(LockBackend of) {
        return of.notes().orElseThrow();
    }

    private void writeAt(int server, long token, String text) {
        assertThat(servers.await(notes(servers.servers.get(server)).write("a", token, text, KEPT)))
                .isTrue();
    }

    private LockNote read() {
        return servers.await(notes.read("a"));
    }

    @Test
    @DisplayName("I1: a read returns the latest holder's note, even if a server missed it")
    void readsTheLatestHoldersNote() {
        writeAt(0, 1, "first");
        writeAt(1, 2, "second");
        writeAt(2, 1, "first");
        assertThat(read().text()).isEqualTo("second");
        assertThat(read().token()).isEqualTo(2);
    }

    @Test
    @DisplayName("I1: among one holder's notes, a read returns the note that most servers have")
    void readsTheNoteThatMostServersHave() {
        writeAt(0, 1, "runs");
        writeAt(1, 1, "done");
        writeAt(2, 1, "done");
        assertThat(read().text()).isEqualTo("done");
    }

    @Test
    @DisplayName("I1: a stale holder's note is refused if a majority has a later note")
    void refusesALateNote() {
        writeAt(1, 2, "second");
        writeAt(2, 2, "second");
        assertThat(servers.await(notes.write("a", 1, "first", KEPT))).isFalse();
        assertThat(read().text()).isEqualTo("second");
    }

    @Test
    @DisplayName("A4: without a majority, a read fails instead of reporting that there is no note")
    void needsAMajority() {
        LockNotes alone =
                notes(QuorumLockBackend.of(new DeadBackend(), InMemoryLockBackend.create(), new DeadBackend()));
        assertThatThrownBy(() -> servers.await(alone.read("a"))).isInstanceOf(LockBackendException.class);
        assertThatThrownBy(() -> servers.await(alone.write("a", 1, "first", KEPT)))
                .isInstanceOf(LockBackendException.class);
    }

    @Test
    @DisplayName("A quorum has notes only if all its servers have them")
    void needsServersThatKeepNotes() {
        LockBackend with = InMemoryLockBackend.create();
        LockBackend without = new DelegatingLockBackend(with) {
            @Override
            public Optional<LockNotes> notes() {
                return Optional.empty();
            }
        };
        assertThat(QuorumLockBackend.of(with, without, with).notes()).isEmpty();
    }
}
