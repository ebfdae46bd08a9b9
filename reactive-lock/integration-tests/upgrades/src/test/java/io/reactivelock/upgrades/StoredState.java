package io.reactivelock.upgrades;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.releases.Release;
import io.reactivelock.upgrades.application.Scenario;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The content of a store. Its file has the time of the recording, the parts of the scenario that the release wrote,
 * and then one row in each line. Tabs separate the cells, and characters outside printable ASCII are escaped.
 */
record StoredState(Instant recorded, List<String> parts, List<List<String>> rows) {
    private static final Pattern UNPRINTABLE = Pattern.compile("[^ -~]|\\\\");
    private static final Pattern ESCAPED = Pattern.compile("\\\\x\\{(\\p{XDigit}+)}");
    private static final Pattern ISO_TIME = Pattern.compile("\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d");

    /** The seconds of a time in milliseconds or microseconds. */
    private static final Pattern EPOCH_TIME = Pattern.compile("(?<!\\d)\\d{10}(?=(\\d{3}){1,2}(?!\\d))");

    /** The record of a daily job's period is kept for 401 days. */
    private static final Duration LATEST_EXPIRY = Duration.ofDays(402);

    static Path file(Release release, String store) {
        return Path.of("src/test/resources/states", release.toString(), store + ".tsv");
    }

    static StoredState read(Path file) throws IOException {
        assertThat(file)
                .as("the recorded state; reactive-lock/integration-tests/upgrades/README.md has the command")
                .exists();
        List<List<String>> lines = Files.readAllLines(file).stream()
                .map(line -> Stream.of(line.split("\t", -1))
                        .map(StoredState::unescape)
                        .toList())
                .toList();
        return new StoredState(Instant.parse(lines.get(0).get(0)), lines.get(1), lines.subList(2, lines.size()));
    }

    /** Fails if the file exists: the data of a release never changes. */
    void write(Path file) throws IOException {
        List<String> lines = new ArrayList<>(List.of(recorded.toString(), line(parts)));
        rows.stream().map(StoredState::line).sorted().forEach(lines::add);
        Files.createDirectories(file.getParent());
        Files.write(file, lines, StandardOpenOption.CREATE_NEW);
    }

    /** Returns the state as if it had been recorded at that time, so its leases and notes have not expired. */
    StoredState movedTo(Instant time) {
        long seconds = time.getEpochSecond() - recorded.getEpochSecond();
        return new StoredState(
                time,
                parts,
                rows.stream()
                        .map(row ->
                                row.stream().map(cell -> move(cell, seconds)).toList())
                        .toList());
    }

    private String move(String cell, long seconds) {
        String moved = ISO_TIME.matcher(cell)
                .replaceAll(time -> LocalDateTime.parse(time.group())
                        .plusSeconds(seconds)
                        .format(DateTimeFormatter.ISO_LOCAL_DATE_TIME));
        return EPOCH_TIME.matcher(moved).replaceAll(digits -> {
            long number = Long.parseLong(digits.group());
            long ahead = number - recorded.getEpochSecond();
            boolean isTime = ahead > -2 * Scenario.DAY.toSeconds() && ahead < LATEST_EXPIRY.toSeconds();
            return isTime ? Long.toString(number + seconds) : digits.group();
        });
    }

    private static String line(List<String> cells) {
        return cells.stream().map(StoredState::escape).collect(Collectors.joining("\t"));
    }

    private static String escape(String cell) {
        return UNPRINTABLE
                .matcher(cell)
                .replaceAll(found -> "\\\\x{%x}".formatted(found.group().codePointAt(0)));
    }

    private static String unescape(String cell) {
        return ESCAPED.matcher(cell)
                .replaceAll(
                        found -> Matcher.quoteReplacement(Character.toString(Integer.parseInt(found.group(1), 16))));
    }
}
