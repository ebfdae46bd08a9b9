package io.reactivelock.spi;

import java.time.Instant;

/**
 * A note that a holder stored next to its lock. Immutable and thread-safe.
 *
 * @param token the value of the writer's fencing token
 * @param since the time of the first note with this token, by the server's clock, or by the writer's clock if the
 *     server reports no time
 * @param text the text of the note
 */
public record LockNote(long token, Instant since, String text) {}
