package io.reactivelock.idempotency.internal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.fencing.FencingGuardObserver.RequestOutcome;
import io.reactivelock.idempotency.IdempotencyOptions;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Seeded inputs for the parsers. Each gives a value or a clear error, and a written value reads back equal. */
class FuzzTest {
    private static final IdempotencyOptions OPTIONS = IdempotencyOptions.defaults();
    private static final int ROUNDS = 5_000;
    private static final String SPECIAL = "\"\\;=:, \t{}[]-+019aAuz/\0\n\u007f\u00e4\ud83d";

    private final Random random = new Random(1);

    @Test
    void aKeyReadsBackEqual() {
        for (int i = 0; i < ROUNDS; i++) {
            String key = "k" + text(20).replaceAll("[^ -~]", "?");

            assertThat(Keys.parse(OPTIONS, List.of(quoted(key) + (i % 2 == 0 ? "" : ";v=" + quoted(key)))))
                    .contains(key);
        }
    }

    @Test
    void aDamagedHeaderYieldsAKeyOr400() {
        Stream<String> huge =
                Stream.of(";a", ";a=\"\\\\", "\\\\", " ").map(unit -> "\"k\"" + unit.repeat(200_000) + ",");
        List<Boolean> accepted = Stream.concat(huge, many(() -> damaged("\"a\\\"b\";v=\"1\";w=:YQ==:")))
                .map(value -> {
                    try {
                        assertThat(Keys.parse(OPTIONS, List.of(value)).orElseThrow())
                                .as(value)
                                .matches("[ -~]{1,255}");
                        return true;
                    } catch (Problem problem) {
                        assertThat(problem.response().status()).as(value).isEqualTo(400);
                        return false;
                    }
                })
                .toList();

        assertThat(accepted).contains(true, false);
    }

    @Test
    void aResponseReadsBackEqual() {
        many(this::response).forEach(written -> {
            StoredResponse read = StoredResponse.decode(written.encode());

            assertThat(read.fingerprint()).isEqualTo(written.fingerprint());
            assertThat(parts(read.response())).isEqualTo(parts(written.response()));
        });
    }

    @Test
    void aDamagedResultYieldsAResponseOrAClearError() {
        List<Boolean> accepted = many(() -> damaged(response().encode()))
                .map(text -> {
                    try {
                        Response read = StoredResponse.decode(text).response();
                        assertThat(read.status()).as(text).isBetween(200, 999);
                        assertThat(read.body().length).as(text).isLessThan(text.length());
                        return true;
                    } catch (IllegalArgumentException refusal) {
                        assertThat(refusal.getMessage()).as(text).isNotBlank();
                        return false;
                    }
                })
                .toList();

        assertThat(accepted).contains(true, false);
    }

    @Test
    void twoSpellingsOfJsonHaveOneForm() {
        for (int seed = 0; seed < ROUNDS; seed++) {
            String one = json(new Random(seed), 0);

            assertThat(canonical(one)).as(one).isEqualTo(canonical(json(new Random(seed), 0)));
        }
    }

    @Test
    void anyBodyHasAStableForm() {
        Stream<String> deep = Stream.of("[", "{\"a\":").map(unit -> unit.repeat(200_000));

        Stream.concat(deep, many(() -> damaged(json(random, 0))))
                .map(FuzzTest::canonical)
                .forEach(form -> assertThat(canonical(form)).isEqualTo(form));
    }

    private static String canonical(String json) {
        return new String(CanonicalJson.of("application/problem+json; charset=utf-8", json.getBytes(UTF_8)), UTF_8);
    }

    /** Returns JSON. The argument chooses the value, and the field {@code random} chooses its spelling. */
    private String json(Random content, int depth) {
        List<String> items = new ArrayList<>();
        int kind = content.nextInt(depth < 3 ? 4 : 2);
        for (int i = kind < 2 ? 0 : content.nextInt(4); i > 0; i--) {
            items.add((kind == 2 ? "" : "\"" + i + "\" :") + json(content, depth + 1));
        }
        if (kind == 3) {
            Collections.shuffle(items, random);
        }
        return " ".repeat(random.nextInt(2))
                + switch (kind) {
                    case 0 -> Integer.toString(content.nextInt());
                    case 1 -> "\"" + content.nextInt(9) + (random.nextBoolean() ? "\\u00E4\\/\"" : "\u00e4/\"");
                    case 2 -> "[" + String.join(",", items) + "]";
                    default -> "{" + String.join(",\n", items) + "}";
                };
    }

    private StoredResponse response() {
        byte[] body = new byte[random.nextInt(20)];
        random.nextBytes(body);
        List<Map.Entry<String, String>> headers = Stream.generate(() -> Map.entry(text(5), text(10)))
                .limit(random.nextInt(4))
                .toList();
        Set<String> removed = random.nextBoolean() ? Set.of() : Set.of(text(5));
        return new StoredResponse(
                new Fingerprint(
                        "a1",
                        random.nextBoolean() ? "a1" : "b2",
                        random.nextBoolean() ? Map.of() : Map.of(Scope.TENANT, "c3")),
                new Response(200 + random.nextInt(400), headers, removed, body, RequestOutcome.REPLAY));
    }

    private static List<Object> parts(Response response) {
        return List.of(
                response.status(),
                response.headers(),
                response.removed(),
                HexFormat.of().formatHex(response.body()));
    }

    private static String quoted(String key) {
        return "\"" + key.replace("\\", "\\\\").replace("\"", "\\\"") + "\"";
    }

    /** Replaces a few short ranges with special characters. */
    private String damaged(String valid) {
        StringBuilder text = new StringBuilder(valid);
        for (int i = random.nextInt(3); i >= 0; i--) {
            int at = random.nextInt(text.length() + 1);
            text.replace(at, at + random.nextInt(3), text(3));
        }
        return text.toString();
    }

    private String text(int longest) {
        return random.ints(random.nextInt(longest), 0, SPECIAL.length())
                .mapToObj(i -> SPECIAL.substring(i, i + 1))
                .collect(Collectors.joining());
    }

    private static <T> Stream<T> many(Supplier<T> source) {
        return Stream.generate(source).limit(ROUNDS);
    }
}
