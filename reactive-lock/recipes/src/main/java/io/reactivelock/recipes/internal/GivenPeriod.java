package io.reactivelock.recipes.internal;

import io.reactivelock.shared.internal.Texts;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.time.YearMonth;
import java.time.ZonedDateTime;
import java.time.format.DateTimeParseException;
import java.util.stream.Stream;

/** The one period that a caller has named. It only orders the runs, has no relation to the clock, and never ends. */
public record GivenPeriod(long start) implements Periods {
    private static final String RULE = "period must be a LocalDate, a YearMonth or an Instant, but ";
    private static final long DAY_MILLIS = Duration.ofDays(1).toMillis();
    private static final long YEAR_10000 = LocalDate.of(10_000, 1, 1).toEpochDay() * DAY_MILLIS;

    /** A note's token must be positive. A value such as {@code Instant.MAX} would stop the job for good. */
    public GivenPeriod {
        if (start <= 0 || start >= YEAR_10000) {
            throw new IllegalArgumentException(
                    "period must lie between 1970 and 9999, but was " + Instant.ofEpochMilli(start));
        }
    }

    /** Parses the text of a period, as a lock name would have it. A date starts at midnight UTC. */
    public static GivenPeriod parse(String text) {
        try {
            return new GivenPeriod(
                    switch (text.length()) {
                        case 7 -> YearMonth.parse(text).atDay(1).toEpochDay() * DAY_MILLIS;
                        case 10 -> LocalDate.parse(text).toEpochDay() * DAY_MILLIS;
                        default -> Instant.parse(text).toEpochMilli();
                    });
        } catch (DateTimeParseException | ArithmeticException e) {
            throw new IllegalArgumentException(RULE + "was " + Texts.quoted(text), e);
        }
    }

    /** Throws {@link IllegalArgumentException} if no value of a declared type has the text of a period. */
    public static void requireType(Class<?> type) {
        if (Stream.of(
                        LocalDate.class,
                        YearMonth.class,
                        Instant.class,
                        OffsetDateTime.class,
                        ZonedDateTime.class,
                        String.class)
                .noneMatch(type::isAssignableFrom)) {
            throw new IllegalArgumentException(
                    RULE + "has the type " + type.getSimpleName() + "; convert it in the caller");
        }
    }

    @Override
    public long startOf(long time) {
        return start;
    }

    @Override
    public long next(long time) {
        return Long.MAX_VALUE / 2;
    }

    @Override
    public long earlyMargin(boolean hasRun) {
        return 0;
    }

    @Override
    public Duration retention(long start) {
        return Duration.ofDays(400);
    }
}
