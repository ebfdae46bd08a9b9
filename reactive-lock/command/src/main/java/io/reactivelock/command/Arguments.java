package io.reactivelock.command;

import io.reactivelock.command.terminal.CommandFailure;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A parsed command line. Accepts {@code --wait 5s}, {@code --wait=5s}, {@code -w 5s}, {@code -w5s} and {@code --}. A
 * library for this would add a quarter to the start time, because the JVM cannot archive picocli's classes.
 */
final class Arguments {
    private static final Pattern TIME = Pattern.compile("([0-9]{1,9})(ms|s|m|h|d)");
    private static final Map<String, Long> MILLIS =
            Map.of("ms", 1L, "s", 1_000L, "m", 60_000L, "h", 3_600_000L, "d", 86_400_000L);
    private static final Duration LONGEST = Duration.ofDays(365);

    private final Map<String, List<String>> values = new HashMap<>();
    private final List<String> operands = new ArrayList<>();

    /** Parses the words. With {@code optionsComeFirst}, all words from the first operand on are operands. */
    Arguments(List<String> words, List<Option> known, boolean optionsComeFirst) {
        Deque<String> rest = new ArrayDeque<>(words);
        while (!rest.isEmpty()) {
            String word = rest.remove();
            if (word.equals("--")) {
                break;
            } else if (word.startsWith("-") && word.length() > 1) {
                parseOption(word, rest, known);
            } else {
                operands.add(word);
                if (optionsComeFirst) {
                    break;
                }
            }
        }
        operands.addAll(rest);
    }

    private void parseOption(String word, Deque<String> rest, List<Option> known) {
        boolean isLong = word.startsWith("--");
        int end = isLong ? (word + "=").indexOf('=') : 2;
        String form = word.substring(0, end);
        Option option = known.stream()
                .filter(it -> it.name().equals(form) || it.letter().equals(form))
                .findFirst()
                .orElseThrow(() -> CommandFailure.usage("the option " + form + " is unknown; see rlock --help"));
        boolean attached = end < word.length();
        String value = "";
        if (option.isFlag()) {
            if (attached) {
                throw CommandFailure.usage(form + " takes no value");
            }
        } else if (attached) {
            value = word.substring(isLong ? end + 1 : end);
        } else if (rest.isEmpty()) {
            throw CommandFailure.usage(form + " needs a value: " + option.value());
        } else {
            value = rest.remove();
        }
        values.computeIfAbsent(option.name(), name -> new ArrayList<>()).add(value);
    }

    List<String> operands() {
        return List.copyOf(operands);
    }

    /** Returns the operands, after checking their number. */
    List<String> operands(int least, int most, Command command) {
        if (operands.size() < least || operands.size() > most) {
            throw CommandFailure.usage(("usage: rlock " + command.name() + " [options] " + command.operands()).strip());
        }
        return operands();
    }

    boolean has(Option option) {
        return values.containsKey(option.name());
    }

    /** Returns each value of an option that may be repeated. */
    List<String> all(Option option) {
        return List.copyOf(values.getOrDefault(option.name(), List.of()));
    }

    /** Returns the value of an option that may appear once. */
    Optional<String> text(Option option) {
        List<String> all = all(option);
        if (all.size() > 1) {
            throw CommandFailure.usage(option.name() + " may appear once, but appears " + all.size() + " times");
        }
        return all.stream().findFirst();
    }

    Optional<Duration> duration(Option option) {
        return text(option).map(text -> {
            Matcher time = TIME.matcher(text);
            Duration value = time.matches()
                    ? Duration.ofMillis(Long.parseLong(time.group(1)) * MILLIS.getOrDefault(time.group(2), 0L))
                    : Duration.ZERO;
            if (value.isZero() || value.compareTo(LONGEST) > 0) {
                throw CommandFailure.usage(
                        option.name() + " must be a time from 1ms to 365d, such as 500ms, 15s, 2m or 1h," + " but was '"
                                + text + "'");
            }
            return value;
        });
    }

    Optional<Integer> number(Option option, int least, int most) {
        return text(option).map(text -> {
            long value = text.matches("[0-9]{1,10}") ? Long.parseLong(text) : Long.MIN_VALUE;
            if (value < least || value > most) {
                throw CommandFailure.usage(
                        option.name() + " must be a number from " + least + " to " + most + ", but was '" + text + "'");
            }
            return (int) value;
        });
    }
}
