package io.reactivelock.chaos;

import java.util.logging.LogManager;

/** Turns off library logs, which would report each intended fault thousands of times. */
final class Logs {
    private Logs() {}

    /** Resets the JDK's logging, to which Netty falls back. */
    static void silence() {
        LogManager.getLogManager().reset();
    }
}
