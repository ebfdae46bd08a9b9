package io.reactivelock.blocking.internal.hibernate;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class JsonTextTest {
    @Test
    void ignoresWhatAJsonColumnRewrites() {
        assertThat(JsonText.isSame("{\"bb\":[1e2,null,{}],\"a\":0,\"a\":1}\n", "{\"a\": 1, \"bb\": [100, null, {}]}"))
                .isTrue();
        assertThat(JsonText.isSame("[\"\\u0041\\/\\u000a$\\\\\\\"\"]", "[\"A/\\n$\\\\\\\"\"]"))
                .isTrue();
    }

    @Test
    void findsEachOtherDifference() {
        assertThat(JsonText.isSame("{\"a\":1,\"b\":2}", "{\"a\":2,\"b\":1}")).isFalse();
        assertThat(JsonText.isSame("[1,2]", "[2,1]")).isFalse();
        assertThat(JsonText.isSame("[\"a b\"]", "[\"ab\"]")).isFalse();
        assertThat(JsonText.isSame("[\"null\"]", "[null]")).isFalse();
        assertThat(JsonText.isSame("[9007199254740993]", "[9007199254740992]")).isFalse();
    }

    @Test
    void acceptsOnlyObjectsAndArrays() {
        assertThat(JsonText.isSame("1.1", "1.10")).isFalse();
        assertThat(JsonText.isSame("[1] sold", "[1] paid")).isFalse();
        assertThat(JsonText.isSame("[1", "[ 1")).isFalse();
        assertThat(JsonText.isSame("[".repeat(100_000), "[]")).isFalse();
    }
}
