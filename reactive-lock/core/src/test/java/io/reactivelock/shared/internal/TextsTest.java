package io.reactivelock.shared.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class TextsTest {
    private static final String LONGEST = "x".repeat(200);

    @Test
    void formatsATimeoutInMilliseconds() {
        assertThat(Texts.millis(Duration.ofSeconds(5))).isEqualTo("5000 ms");
    }

    @Test
    void quotesOnlyTheBeginningOfALongText() {
        assertThat(Texts.quoted("order")).isEqualTo("'order'");
        assertThat(Texts.quoted(LONGEST + "y")).isEqualTo("'" + LONGEST + "'");
    }

    @Test
    void marksTheCutOfALongMessage() {
        assertThat(Texts.shortened(LONGEST)).isEqualTo(LONGEST);
        assertThat(Texts.shortened(LONGEST + "y")).isEqualTo(LONGEST + "...");
    }
}
