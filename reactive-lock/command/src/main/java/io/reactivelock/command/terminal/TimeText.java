package io.reactivelock.command.terminal;

import java.time.Duration;

/** Formats a duration as the options of {@code rlock} accept it. */
public final class TimeText {
    private TimeText() {}

    public static String of(Duration time) {
        return time.toMillisPart() == 0 ? time.toSeconds() + "s" : time.toMillis() + "ms";
    }
}
