package io.reactivelock.recipes.internal;

import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The periods between the times of a cron expression.
 *
 * @param cron the scheduler's own parser, which returns the first time after its argument, or null if there is none
 */
public record CronPeriods(
        String expression, Function<ZonedDateTime, @Nullable ZonedDateTime> cron, Supplier<ZoneId> zone)
        implements Periods {
    /** A scheduler waits on the monotonic clock, so a trigger fires early if the wall clock was corrected meanwhile. */
    private static final long CLOCK_CORRECTION_MILLIS = 5_000;

    public CronPeriods {
        required(expression, cron.apply(Instant.EPOCH.atZone(ZoneOffset.UTC))); // rejects a date such as February 30
    }

    /** The parser can only search forwards, so this looks back in doubling steps, and then bisects. */
    @Override
    public long startOf(long time) {
        long step = 1_000;
        while (next(time - step) > time) {
            step = Math.multiplyExact(step, 2);
        }
        long start = next(time - step);
        while (next(start) <= time) {
            step /= 2;
            long later = next(start + step);
            start = later <= time ? later : start;
        }
        return start;
    }

    @Override
    public long next(long time) {
        ZonedDateTime next = Instant.ofEpochMilli(time).atZone(zone.get());
        do {
            next = required(expression, cron.apply(next));
        } while (isRepeated(next));
        return next.toInstant().toEpochMilli();
    }

    @Override
    public long earlyMargin(boolean hasRun) {
        return CLOCK_CORRECTION_MILLIS;
    }

    private static ZonedDateTime required(String expression, @Nullable ZonedDateTime next) {
        if (next == null) {
            throw new IllegalArgumentException("the cron expression '" + expression + "' never fires");
        }
        return next;
    }

    /**
     * Returns whether a local time occurs for the second time, at the end of daylight saving time. A scheduler may
     * fire again then, which is right for an hourly job, but would run a nightly job twice.
     */
    private boolean isRepeated(ZonedDateTime time) {
        LocalDateTime local = time.toLocalDateTime();
        return !time.equals(time.withEarlierOffsetAtOverlap())
                && !(matches(local.minusHours(1)) && matches(local.plusHours(1)));
    }

    private boolean matches(LocalDateTime time) {
        ZonedDateTime fixed = time.atZone(ZoneOffset.UTC);
        return fixed.equals(cron.apply(fixed.minusSeconds(1)));
    }
}
