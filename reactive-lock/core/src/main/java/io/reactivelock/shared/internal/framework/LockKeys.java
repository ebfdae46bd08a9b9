package io.reactivelock.shared.internal.framework;

import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.Currency;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * The values that a {@code @Locked} annotation inserts into a lock name. Their text is the same on all instances, and
 * must never change, because instances of two releases would take different locks.
 */
public final class LockKeys {
    private static final List<Class<?>> TYPES = List.of(
            String.class,
            Long.class,
            Integer.class,
            UUID.class,
            Enum.class,
            Short.class,
            Byte.class,
            BigInteger.class,
            Character.class,
            Boolean.class,
            LocalDate.class,
            LocalTime.class,
            LocalDateTime.class,
            Instant.class,
            OffsetDateTime.class,
            ZonedDateTime.class,
            Year.class,
            YearMonth.class,
            MonthDay.class,
            Duration.class,
            Period.class,
            ZoneId.class,
            Currency.class,
            Locale.class);

    /** Matches {@code %s}, <code>{}</code>, <code>{0}</code>, and {@code #id} or {@code $id} at the start of a word. */
    private static final Pattern FOREIGN_PLACEHOLDER =
            Pattern.compile("%(?:\\d\\$|0\\d)?[sd](?!\\p{Alnum})|\\{\\d?}|(?<![\\p{L}\\p{N}])[#$]\\p{Alpha}\\w*");

    private LockKeys() {}

    /** Returns whether each value of the type has a fixed text. */
    public static boolean isKey(Class<?> type) {
        for (Class<?> key : TYPES) {
            if (key.isAssignableFrom(type)) {
                return true;
            }
        }
        return false;
    }

    /** Returns whether a variable of the type can hold a key. */
    public static boolean mayBeKey(Class<?> type) {
        return isKey(type) || TYPES.stream().anyMatch(type::isAssignableFrom);
    }

    /** Returns the text of a key. A time with an offset becomes an instant, because mappers change the offset. */
    public static String text(Object key) {
        return switch (key) {
            case Enum<?> constant -> constant.name();
            case OffsetDateTime time -> time.toInstant().toString();
            case ZonedDateTime time -> time.toInstant().toString();
            default -> key.toString();
        };
    }

    /** Finds the placeholder of another template language in a constant name, with which all calls share one lock. */
    public static Optional<String> findForeignPlaceholder(String name) {
        return FOREIGN_PLACEHOLDER
                .matcher(name)
                .results()
                .map(MatchResult::group)
                .findFirst();
    }
}
