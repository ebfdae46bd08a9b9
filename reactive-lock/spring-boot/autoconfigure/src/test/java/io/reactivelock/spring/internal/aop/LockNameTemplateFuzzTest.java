package io.reactivelock.spring.internal.aop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.reactivelock.shared.internal.framework.InvalidKeyException;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.expression.AccessException;

/** Generated templates, with the seed {@code -Dreactivelock.seed}. The pieces reach no class but the arguments'. */
@DisplayName("A lock name template")
class LockNameTemplateFuzzTest {
    private static final long SEED = Long.getLong("reactivelock.seed", 1);
    private static final int LONGEST_MESSAGE = 1_500;

    private static final List<String> SIGNS = List.of(
            "#{",
            "}",
            "{",
            "#",
            "'",
            "\"",
            "(",
            ")",
            "[",
            "]",
            ".",
            "?.",
            "?:",
            "?",
            ":",
            ",",
            "+",
            "-",
            "*",
            "/",
            "%",
            "^",
            "!",
            "=",
            "==",
            "++",
            "&",
            "@",
            "$",
            "\\",
            " ",
            "\n",
            "\t",
            "\ud800",
            "é",
            "![",
            "?[",
            " matches ");
    private static final List<String> VALUES = List.of(
            "#id",
            "id",
            "#count",
            "#p0",
            "#a1",
            "#tags",
            "#none",
            "#other",
            "#root",
            "#this",
            "args",
            "target",
            "null",
            "0",
            "1",
            "-1",
            "2147483647",
            "99999999999",
            "1e999",
            "0x",
            "true",
            "'a'",
            "''",
            "'('",
            "{1,2}",
            "{:}",
            "@bean",
            "#id.length()",
            "#id.substring(9)",
            "#tags['k']",
            "args[7]",
            "new int[3]");
    private static final List<String> OPERATORS =
            List.of("+", "-", "*", "/", "%", "^", "?:", "==", "<", " and ", " matches ", "=", " between ", ".");

    private final Random random = new Random(SEED);
    private final Method method = Stream.of(Shop.class.getMethods()).findFirst().orElseThrow();

    interface Shop {
        void sell(String id, int count, Map<String, String> tags, @Nullable String none);
    }

    private String name(String text, String id) {
        LockNameTemplate template = LockNameTemplate.parse(text, method);
        template.rejectUnevaluatedParameter();
        return template.evaluate("shop", new @Nullable Object[] {id, 7, Map.of("k", "v"), null}, (context, bean) -> {
            throw new AccessException("no bean '" + bean + "'");
        });
    }

    private String pick(List<String> pieces) {
        return pieces.get(random.nextInt(pieces.size()));
    }

    private String noise(int pieces) {
        StringBuilder text = new StringBuilder();
        for (int left = random.nextInt(pieces + 1); left > 0; left--) {
            text.append(pick(random.nextBoolean() ? SIGNS : VALUES));
        }
        return text.toString();
    }

    private String expression(int depth) {
        return switch (depth == 0 ? 0 : random.nextInt(6)) {
            case 0 -> pick(VALUES);
            case 1 -> "(" + expression(depth - 1) + ")";
            case 2 -> expression(depth - 1) + "[" + expression(depth - 1) + "]";
            case 3 -> expression(depth - 1) + noise(1);
            default -> expression(depth - 1) + pick(OPERATORS) + expression(depth - 1);
        };
    }

    @Test
    @DisplayName("gives a name, or a short error about the lock name, for any text")
    void givesANameOrAShortErrorForAnyText() {
        int names = 0;
        int errors = 0;
        for (int round = 0; round < 6_000; round++) {
            String text = round % 3 == 0 ? noise(10) : "item:#{" + expression(3) + "}" + noise(1);
            try {
                assertThat(name(text, "42")).isNotNull();
                names++;
            } catch (RuntimeException e) {
                assertThat(e).as("seed %d: %s", SEED, text).isInstanceOf(IllegalArgumentException.class);
                assertThat(e.getClass()).isIn(IllegalArgumentException.class, InvalidKeyException.class);
                assertThat(e.getMessage())
                        .as("seed %d: %s", SEED, text)
                        .containsAnyOf("lock name", "the expression uses")
                        .hasSizeLessThan(LONGEST_MESSAGE);
                errors++;
            }
        }
        assertThat(List.of(names, errors)).allMatch(count -> count > 600);
    }

    @Test
    @DisplayName("reproduces quoted text and arguments exactly, and never evaluates an argument")
    void reproducesQuotedTextAndArguments() {
        for (int round = 0; round < 2_000; round++) {
            String written = noise(6);
            String id = noise(6);
            String text = "#{\"" + written.replace("\"", "\"\"") + "\"}:#{#id}";
            assertThat(name(text, id)).as("seed %d: %s", SEED, text).isEqualTo(written + ":" + id);
        }
    }

    /** A bean of the application. */
    public static final class Tenants {
        @SuppressWarnings("DoNotCallSuggester") // only the template calls it
        public String current() {
            throw new IllegalStateException("no tenant");
        }
    }

    @Test
    @DisplayName("passes the exception of the application's own method on")
    void passesOnAnExceptionOfTheApplication() {
        LockNameTemplate template = LockNameTemplate.parse("#{@tenants.current()}", method);
        assertThatIllegalStateException()
                .isThrownBy(() -> template.evaluate("shop", new Object[4], (context, bean) -> new Tenants()))
                .withMessage("no tenant");
    }

    static Stream<String> oversized() {
        return Stream.of(
                "#{" + "(".repeat(4_900) + "1" + ")".repeat(4_900) + "}",
                "#{" + "!".repeat(9_000) + "1}",
                "#{" + "{".repeat(4_900) + "#other" + "}".repeat(4_900) + "}",
                "#{" + "1+".repeat(4_900) + "#none.x}",
                "#{" + "x".repeat(9_000) + "}",
                "#{" + "1+".repeat(100_000) + "1}",
                "#{".repeat(100_000),
                "#{#id * 2000000000}",
                "#{new int[2000000000]}");
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("oversized")
    @DisplayName("rejects a text or a value that exceeds the stack or the memory with a short error")
    void rejectsAnOversizedTemplate(String text) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> name(text, "42"))
                .satisfies(e -> assertThat(e.getMessage()).hasSizeLessThan(LONGEST_MESSAGE));
    }
}
