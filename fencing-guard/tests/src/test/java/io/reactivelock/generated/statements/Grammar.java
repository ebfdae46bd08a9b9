package io.reactivelock.generated.statements;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.IntFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A generator of statements from the rules of a dialect. {@code common.grammar} explains their notation. */
final class Grammar {
    private static final Pattern RULE = Pattern.compile("([a-z-]+) +([=!]) ?(.*)");
    private static final Pattern SYMBOL = Pattern.compile("<([a-z-]+|U\\+[0-9A-F]{4})>|[~^]");
    private static final List<Double> ODDITY = List.of(0.0, 0.02, 0.05, 0.1, 0.3);
    private static final List<String> TEXTS = List.of("a", "b", "it's", "\\", "?", "$1", "' OR ''='", "-- ", "/*");
    private static final int DEPTH = 7;

    private final Map<String, List<String>> usual = new HashMap<>();
    private final Map<String, List<String>> odd = new HashMap<>();
    private final IntFunction<String> marker;

    private Grammar(String dialect, IntFunction<String> marker) {
        this.marker = marker;
        read("common.grammar");
        read(dialect + ".grammar");
    }

    static Grammar ofPostgres() {
        return new Grammar("postgresql", number -> "$" + number);
    }

    static Grammar ofMySql() {
        return new Grammar("mysql", number -> "?");
    }

    private void read(String file) {
        try (InputStream in = Objects.requireNonNull(Grammar.class.getResourceAsStream(file), file)) {
            new String(in.readAllBytes(), UTF_8)
                    .lines()
                    .filter(line -> !line.isEmpty() && !line.startsWith("#"))
                    .forEach(this::add);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void add(String line) {
        Matcher rule = RULE.matcher(line);
        if (!rule.matches()) {
            throw new IllegalArgumentException("a rule must be a name, = or !, and a text, but was: " + line);
        }
        (rule.group(2).equals("=") ? usual : odd)
                .computeIfAbsent(rule.group(1), name -> new ArrayList<>())
                .add(rule.group(3));
    }

    Sql generate(SplittableRandom random) {
        return new Derivation(random).statement();
    }

    private final class Derivation {
        private final SplittableRandom random;
        private final double oddity;
        private final List<Object> values = new ArrayList<>();

        Derivation(SplittableRandom random) {
            this.random = random;
            this.oddity = oneOf(ODDITY);
        }

        Sql statement() {
            StringBuilder text = new StringBuilder(expand("text", 0));
            while (random.nextInt(6) == 0) {
                damage(text);
            }
            return new Sql(text.toString(), values);
        }

        /** Reaches the statements that no rule foresees. */
        private void damage(StringBuilder text) {
            int at = random.nextInt(text.length());
            int blank = text.indexOf(" ", at);
            switch (random.nextInt(4)) {
                case 0 -> text.deleteCharAt(at);
                case 1 -> text.insert(at, expand("fragment", 0));
                default -> text.insert(blank < 0 ? text.length() : blank, " " + expand("fragment", 0));
            }
        }

        private String expand(String name, int depth) {
            return switch (name) {
                case "~" -> expand("gap", depth);
                case "^" -> random.nextBoolean() ? "" : expand("gap", depth);
                case "bound-text" -> bind(oneOf(TEXTS));
                case "bound-number" -> bind(random.nextInt(4));
                default ->
                    name.startsWith("U+")
                            ? Character.toString(Integer.parseInt(name.substring(2), 16))
                            : SYMBOL.matcher(choose(name, depth))
                                    .replaceAll(symbol -> Matcher.quoteReplacement(expand(
                                            Objects.requireNonNullElse(symbol.group(1), symbol.group()), depth + 1)));
            };
        }

        private String choose(String name, int depth) {
            List<String> texts = Objects.requireNonNull(usual.get(name), name);
            if (depth > DEPTH) {
                return texts.get(0);
            }
            return oneOf(odd.containsKey(name) && random.nextDouble() < oddity ? odd.get(name) : texts);
        }

        private String bind(Object value) {
            values.add(value);
            return marker.apply(values.size());
        }

        private <T> T oneOf(List<T> choices) {
            return choices.get(random.nextInt(choices.size()));
        }
    }
}
