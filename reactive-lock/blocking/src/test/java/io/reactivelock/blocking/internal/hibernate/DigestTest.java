package io.reactivelock.blocking.internal.hibernate;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class DigestTest {
    private static final String TEXT = "x".repeat(67);

    @Test
    void differsForEachChangeOfOneCharacterOrByte() {
        List<String> texts = new ArrayList<>();
        for (int place = 0; place < TEXT.length(); place++) {
            for (char other = 0; other < 256; other++) {
                if (other != 'x') {
                    texts.add(TEXT.substring(0, place) + other + TEXT.substring(place + 1));
                }
            }
        }

        assertThat(texts.stream().map(Digest::of).distinct().count()).isEqualTo(texts.size());
        assertThat(texts.stream()
                        .map(text -> Digest.of(text.getBytes(ISO_8859_1)))
                        .distinct()
                        .count())
                .isEqualTo(texts.size());
    }

    @Test
    void matchesAnEqualValueAndOptionallyAPaddedText() {
        Digest digest = (Digest) requireNonNull(Digest.of(TEXT));

        assertThat(digest.matches("x".repeat(67), false)).isTrue();
        assertThat(digest.matches(TEXT + "  ", true)).isTrue();
        assertThat(digest.matches(TEXT + "  ", false)).isFalse();
        assertThat(digest.matches(TEXT + " y", true)).isFalse();
        assertThat(digest.matches("x", true)).isFalse();
        assertThat(digest.matches(null, true)).isFalse();
    }
}
