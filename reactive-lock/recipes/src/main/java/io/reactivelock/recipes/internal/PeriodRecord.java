package io.reactivelock.recipes.internal;

import io.reactivelock.LockRequest;
import io.reactivelock.spi.LockNote;
import java.time.Instant;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The note that records the last period that a job has started. The note's token is the period, and its text is
 * {@code TIME HOLDER ATTEMPT NEXT TOKEN APPLICATION}, where {@code NEXT} is in epoch milliseconds, or {@code -} if the
 * period is final. Any other text means a final first attempt by an application without a name.
 *
 * @param period the start of the period, in epoch milliseconds
 * @param holder identifies the claim that wrote the record
 * @param attempt the number of attempts that have started
 * @param nextAttempt the earliest start of a further attempt, or null if the period is final
 * @param token the fencing token under which the attempt was recorded
 * @param application empty if it has no name
 */
record PeriodRecord(
        long period, String holder, int attempt, @Nullable Instant nextAttempt, long token, String application) {
    private static final Pattern TEXT =
            Pattern.compile("\\S+ (\\S+) (\\d{1,2}) (\\d{1,18}|-) (\\d{1,19})(?: (.+))?", Pattern.DOTALL);

    /** Names the note of a job's lock. */
    static LockRequest noteOf(LockRequest lock) {
        return Notes.prefixed("reactive-lock:period:", lock);
    }

    static PeriodRecord parse(LockNote note) {
        Matcher text = TEXT.matcher(note.text());
        if (!text.matches()) {
            return new PeriodRecord(note.token(), note.text().replaceFirst("^\\S* ?", ""), 1, null, 0, "");
        }
        return new PeriodRecord(
                note.token(),
                text.group(1),
                Integer.parseInt(text.group(2)),
                text.group(3).equals("-") ? null : Instant.ofEpochMilli(Long.parseLong(text.group(3))),
                Long.parseUnsignedLong(text.group(4)),
                text.group(5) == null ? "" : text.group(5));
    }

    String text() {
        String claim = Instant.ofEpochMilli(period) + " " + holder;
        if (attempt == 1 && nextAttempt == null && application.isEmpty()) {
            return claim;
        }
        return claim + " " + attempt + " " + (nextAttempt == null ? "-" : nextAttempt.toEpochMilli()) + " " + token
                + (application.isEmpty() ? "" : " " + application);
    }

    /** Returns the record of a completed period. It belongs to no claim, so none can resume it. */
    PeriodRecord closed() {
        return new PeriodRecord(period, "completed", attempt, null, token, application);
    }
}
