package io.reactivelock.fencing.internal;

/**
 * The settings with which an application begins a transaction.
 *
 * @param isPlain whether the driver's begin would only begin, without any setting
 */
public record BeginOptions(boolean isPlain, boolean isReadOnly, Isolation isolation) {

    public boolean setsIsolation() {
        return isolation != Isolation.SESSION;
    }
}
