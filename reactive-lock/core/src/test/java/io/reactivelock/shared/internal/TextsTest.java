package io.reactivelock.shared.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TextsTest {
    private static final String LONGEST = "x".repeat(200);

    @ParameterizedTest
    @CsvSource({
        "PT0S, 0ms",
        "PT0.25S, 250ms",
        "PT-0.25S, -250ms",
        "PT9.1S, 9.1s",
        "PT90S, 90s",
        "PT14M, 14m",
        "PT24H, 24h",
        "PT8760H, 365 days",
        "PT9223372036854775807.5S, 9223372036854775807.5s"
    })
    void writesTheLargestExactUnit(Duration value, String text) {
        assertThat(Texts.duration(value)).isEqualTo(text);
    }

    @Test
    void quotesOnlyTheBeginningOfALongText() {
        assertThat(Texts.quoted("order")).isEqualTo("'order'");
        assertThat(Texts.quoted(LONGEST + "y")).isEqualTo("'" + LONGEST + "... (201 characters)'");
    }

    @Test
    void marksTheCutOfALongMessage() {
        assertThat(Texts.excerpt(LONGEST)).isEqualTo(LONGEST);
        assertThat(Texts.excerpt(LONGEST + "y")).isEqualTo(LONGEST + "... (201 characters)");
    }

    @Test
    void cutsBeforeASurrogatePair() {
        String start = LONGEST.substring(1);

        assertThat(Texts.excerpt(start + Character.toString(0x1F512))).isEqualTo(start + "... (201 characters)");
    }
}
