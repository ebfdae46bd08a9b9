package io.reactivelock.network;

import java.time.Duration;
import java.util.function.IntSupplier;

/**
 * One application. A call reads a counter under its lock, thinks, writes the next number, and notes that number in a
 * journal. Two rows with one number are a lost update.
 *
 * @param borrowed returns the number of connections that the application has taken from its pool
 */
record Increments(Call call, IntSupplier borrowed) {

    static final String READ = "SELECT n FROM counter WHERE id = $1";
    static final String WRITE = "UPDATE counter SET n = $1 WHERE id = $2";
    static final String NOTE = "INSERT INTO journal (id, counter, n) VALUES ($1, $2, $3)";

    /** The time between the read and the write. Most faults begin in it. */
    static final Duration THINKING = Duration.ofMillis(300);

    /** Blocks until the call has ended. */
    @FunctionalInterface
    interface Call {
        void increment(String id, String counter);
    }
}
