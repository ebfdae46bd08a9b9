package io.reactivelock.idempotency.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.idempotency.IdempotencyOptions;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class KeysTest {
    private static final IdempotencyOptions OPTIONS = IdempotencyOptions.defaults();

    @Test
    @DisplayName("R4: a quoted key equals the bare key")
    void readsBothSpellings() {
        assertThat(Keys.parse(OPTIONS, List.of("8e03-A/b+c=="))).contains("8e03-A/b+c==");
        assertThat(Keys.parse(OPTIONS, List.of(" \"8e03-A/b+c==\"\t"))).contains("8e03-A/b+c==");
        assertThat(Keys.parse(OPTIONS, List.of("\"a, \\\"b\\\\\""))).contains("a, \"b\\");
    }

    @Test
    @DisplayName("R4: the parameters of a quoted key are ignored")
    void ignoresParameters() {
        assertThat(Keys.parse(OPTIONS, List.of("\"a\";v=1; b;c=\"; \\\"\";d=:YQ==:;e=?0")))
                .contains("a");
        assertThat(Keys.parse(OPTIONS, List.of("a;v=1"))).contains("a;v=1");
    }

    @ParameterizedTest
    @DisplayName("R4: a malformed key gets 400")
    @ValueSource(
            strings = {
                "\"",
                "\"a",
                "a\"",
                "\"a\"b",
                "\"a\\\"",
                "\"a\\b\"",
                "\"a\", \"a\"",
                "\"a\";",
                "\"a\";v=",
                "\"a\";v=1, \"b\"",
                "a,a",
                "a b",
                "a\\b",
                "a\nb",
                "\"a\tb\"",
                "\u00e4",
                "\"\u007f\"",
                "a\u2003"
            })
    void rejectsMalformedKeys(String value) {
        rejects(OPTIONS, List.of(value), "must be printable ASCII");
    }

    @Test
    @DisplayName("R4: a repeated key gets 400, and so does a missing key where one is required")
    void needsOneKey() {
        assertThat(Keys.parse(OPTIONS, List.of())).isEmpty();
        rejects(OPTIONS.required(true), List.of(), "needs an Idempotency-Key");
        rejects(OPTIONS, List.of("a", "a"), "must have one Idempotency-Key header, but had 2");
    }

    @Test
    @DisplayName("R7: an empty or long key gets 400")
    void limitsTheLength() {
        String longest = "k".repeat(255);
        assertThat(Keys.parse(OPTIONS, List.of('"' + longest + '"'))).contains(longest);
        rejects(OPTIONS, List.of(longest + "k"), "1 to 255 characters, but had 256");
        rejects(OPTIONS, List.of(""), "but had 0");
        rejects(OPTIONS, List.of("\"\""), "but had 0");
    }

    private static void rejects(IdempotencyOptions options, List<String> values, String rule) {
        assertThatThrownBy(() -> Keys.parse(options, values))
                .hasMessageContaining(rule)
                .isInstanceOfSatisfying(
                        Problem.class, e -> assertThat(e.response().status()).isEqualTo(400));
    }
}
