package io.reactivelock.chaos;

import org.jspecify.annotations.Nullable;

/**
 * One attempt to inject a fault. Times are {@code System.nanoTime()}.
 *
 * @param kind the kind of fault
 * @param from the time when the fault began
 * @param until the time when the fault was healed
 * @param trouble the reason why the injection failed, or null if it succeeded
 */
record Injected(
        String kind, long from, long until, @Nullable String trouble) {}
