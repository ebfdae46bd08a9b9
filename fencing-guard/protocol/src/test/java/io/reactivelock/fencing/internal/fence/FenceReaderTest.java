package io.reactivelock.fencing.internal.fence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.internal.session.Reply;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

/** A MySQL server that has become read-only replies with a word instead of its fence. */
class FenceReaderTest {
    private final SortedMap<String, FencingToken> tokens =
            new TreeMap<>(Map.of("item:7", new FencingToken(5, new Holder(1, 1))));
    private final FenceReader reader =
            new FenceReader(resources -> Mono.just(new Reply(List.of(List.of("read-only")), 1, List.of())));

    @Test
    void aReadOnlyServerLeavesTheAdvanceDue() { // E18
        assertThat(reader.missing(tokens).block()).isEqualTo(tokens);
    }

    @Test
    void aReadOnlyServerConfirmsNoToken() { // E18
        assertThatThrownBy(() -> reader.requireCurrent(tokens).block())
                .isInstanceOfSatisfying(
                        FencingGuardException.class,
                        error -> assertThat(error.isTransient()).isTrue())
                .hasMessageContaining("read-only server");
    }
}
