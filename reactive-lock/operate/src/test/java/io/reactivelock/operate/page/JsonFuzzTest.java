package io.reactivelock.operate.page;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

@DisplayName("Generated JSON, with Jackson as the reference")
class JsonFuzzTest extends PageScene {
    private static final int ROUNDS = 5_000;
    private static final List<String> PIECES =
            List.of("{|}|[|\"|\\|\\u|\\u00|\\n|:|,|0|-|null| |\t|\n|\f|\0|\u2003|\ud800|ü|".split("\\|", -1));

    private final Random random = new Random(20_261_227);

    private String text() {
        StringBuilder text = new StringBuilder();
        random.ints(random.nextInt(8), 0, random.nextBoolean() ? 128 : 0x10000).forEach(c -> text.append((char) c));
        return text.toString();
    }

    private String damage(String json) {
        StringBuilder text = new StringBuilder(json);
        for (int edits = 1 + random.nextInt(2); edits > 0; edits--) {
            int at = random.nextInt(text.length() + 1);
            text.replace(at, at + random.nextInt(2), PIECES.get(random.nextInt(PIECES.size())));
        }
        return text.toString();
    }

    private static Object reference(String json) {
        return JsonMapper.shared().readValue(json, Map.class);
    }

    @Test
    @DisplayName("reads back equal, from either writer and with either reader")
    void readsWrittenJsonBackEqual() {
        for (int round = 0; round < ROUNDS; round++) {
            Map<String, String> values = new HashMap<>();
            PageJson json = new PageJson();
            for (int i = random.nextInt(4); i > 0; i--) {
                values.put("key" + i, text());
                json.put("key" + i, values.get("key" + i));
            }

            assertThat(PageJson.parse(json.toString())).isEqualTo(values).isEqualTo(reference(json.toString()));
            assertThat(PageJson.parse(JsonMapper.shared().writeValueAsString(values)))
                    .isEqualTo(values);
            assertThat(json.toString()).matches("[ -~&&[^<>&]]*");
        }
    }

    @Test
    @DisplayName("gives the reference's value or a rule, if it is damaged")
    void matchesTheReferenceOrRefusesDamagedJson() {
        int accepted = 0;
        for (int round = 0; round < ROUNDS; round++) {
            String json =
                    damage(new PageJson().put("a", text()).put("b", text()).toString());
            try {
                assertThat(PageJson.parse(json)).as(json).isEqualTo(reference(json));
                accepted++;
            } catch (IllegalArgumentException refused) {
                assertThat(refused).as(json).hasMessageStartingWith("the body must be a JSON object");
            }
        }
        assertThat(accepted).isBetween(ROUNDS / 50, ROUNDS - ROUNDS / 50);
        assertThatIllegalArgumentException().isThrownBy(() -> PageJson.parse("{\"a\":".repeat(100_000)));
    }

    @Test
    @DisplayName("never looks like a failure of the store, if it is a damaged revocation")
    void neverBlamesTheStoreForADamagedRevocation() {
        String body = JsonMapper.shared()
                .writeValueAsString(new TreeMap<>(Map.of(
                        "name", "job",
                        "holder", "0123456789abcdef".repeat(2),
                        "token", "7",
                        "reason", "stuck",
                        "kind", "lock",
                        "release", "now")));
        Map<Integer, Integer> statuses = new HashMap<>();

        for (int round = 0; round < ROUNDS; round++) {
            statuses.merge(await(post(OPERATOR, damage(body), JSON)).status(), 1, Integer::sum);
        }

        assertThat(statuses).containsOnlyKeys(200, 400);
    }
}
