package io.reactivelock.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.spi.LockNote;
import io.reactivelock.spi.LockNotes;
import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

/**
 * Additional {@link LockBackendContract} tests for backends that store notes.
 */
public interface LockNotesContract extends LockBackendContract {
    /** A token that a {@code double} cannot represent exactly. */
    long TOKEN = 9_007_199_254_740_993L;

    Duration LONG = Duration.ofMinutes(5);

    private LockNotes notes() {
        return backend().notes().orElseThrow();
    }

    private boolean written(String name, long token, String text) {
        return time().await(notes().write(name, token, text, LONG));
    }

    private LockNote read(String name) {
        return time().await(notes().read(name));
    }

    private boolean hasNote(String name) {
        return time().await(notes().read(name).hasElement());
    }

    @Test
    @DisplayName("I1: a note is read as it was written, and only under its name")
    default void readsWhatWasWritten() {
        String name = LockBackendContract.newName();
        String text = "a {b} %s 'c' \"d\"\n" + "\u00e4".repeat(500);
        assertThat(hasNote(name)).isFalse();
        assertThat(written(name, TOKEN, text)).isTrue();
        assertThat(read(name).text()).isEqualTo(text);
        assertThat(read(name).token()).isEqualTo(TOKEN);
        assertThat(hasNote(name + "x")).isFalse();
    }

    @Test
    @DisplayName("I1: a note is replaced by a higher token, and never by a lower one")
    default void keepsTheNoteOfTheLatest() {
        String name = LockBackendContract.newName();
        assertThat(written(name, TOKEN, "second")).isTrue();
        assertThat(written(name, TOKEN - 1, "first")).isFalse();
        assertThat(written(name, 99, "of few digits")).isFalse();
        assertThat(read(name).text()).isEqualTo("second");
        assertThat(written(name, TOKEN + 1, "third")).isTrue();
        assertThat(read(name).text()).isEqualTo("third");
    }

    @Test
    @DisplayName("I1: a holder's later notes keep the timestamp of its first note")
    default void remembersSinceWhen() {
        String name = LockBackendContract.newName();
        assertThat(written(name, TOKEN, "one")).isTrue();
        LockNote first = read(name);
        pass(Duration.ofMillis(20));
        assertThat(written(name, TOKEN, "two")).isTrue();
        assertThat(read(name)).isEqualTo(new LockNote(TOKEN, first.since(), "two"));
        assertThat(written(name, TOKEN + 1, "three")).isTrue();
        assertThat(read(name).since()).isAfter(first.since());
    }

    @Test
    @DisplayName("I1: a note expires, and then any token can write a new one")
    default void endsWithItsTime() {
        String name = LockBackendContract.newName();
        Mono<Boolean> written =
                ShortLeases.call(Duration.ofMillis(50), time(), kept -> notes().write(name, TOKEN, "short", kept));
        assertThat(time().await(written)).isTrue();
        Replies.poll(time(), notes().read(name).hasElement(), there -> !there);
        assertThat(written(name, TOKEN - 1, "after data was lost")).isTrue();
    }

    @Test
    @DisplayName("I11: a note can be kept for years")
    default void acceptsALifetimeOfYears() {
        String name = LockBackendContract.newName();
        assertThat(time().await(notes().write(name, TOKEN, "yearly", Duration.ofDays(3_650))))
                .isTrue();
        assertThat(read(name).text()).isEqualTo("yearly");
        assertThat(written(name, TOKEN, "expires soon")).isTrue();
    }

    private void pass(Duration duration) {
        time().await(Mono.delay(duration, time().scheduler()));
    }
}
