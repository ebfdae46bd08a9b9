package io.reactivelock.redis;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.reactivelock.spi.AttemptResult;
import java.time.Duration;

/** Converts values to and from the text of the scripts. The header of {@code lock.lua} describes the replies. */
final class ScriptFormat {
    private ScriptFormat() {}

    static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    /** Rounds up, so that the server never keeps a lease for less than its lease time. (A10) */
    static long millis(Duration duration) {
        return duration.plusNanos(999_999).toMillis();
    }

    static Duration ofMicros(long micros) {
        return Duration.ofSeconds(micros / 1_000_000, micros % 1_000_000 * 1_000);
    }

    /** Parses the reply to a release or a renewal. */
    static boolean isDone(String reply, int from, int to) {
        return reply.charAt(from) == '1';
    }

    /** Parses the reply to an attempt with the given lease time. */
    static AttemptResult attemptResult(String reply, int from, int to, Duration leaseTime) {
        int firstEnd = endOfWord(reply, from, to);
        int secondEnd = endOfWord(reply, firstEnd + 1, to);
        return switch (reply.charAt(from)) {
            case 'b' -> new AttemptResult.Busy(Duration.ofMillis(number(reply, from + 1, to)));
            case 'q' ->
                new AttemptResult.Queued(
                        Duration.ofMillis(number(reply, from + 1, firstEnd)),
                        Duration.ofMillis(number(reply, firstEnd + 1, secondEnd)),
                        ofMicros(number(reply, secondEnd + 1, to)));
            default ->
                new AttemptResult.Granted(
                        number(reply, from, firstEnd),
                        firstEnd == to ? 1 : (int) number(reply, firstEnd + 1, secondEnd),
                        firstEnd != to && reply.charAt(secondEnd + 1) == '1',
                        leaseTime);
        };
    }

    private static int endOfWord(String reply, int from, int to) {
        int space = reply.indexOf(' ', from);
        return space < 0 || space > to ? to : space;
    }

    private static long number(String reply, int from, int to) {
        return Long.parseLong(reply, from, to, 10);
    }
}
