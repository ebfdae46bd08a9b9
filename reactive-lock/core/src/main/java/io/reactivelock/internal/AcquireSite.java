package io.reactivelock.internal;

/** The stack trace of a call to {@code acquire}, for the warning about a dropped lease. Never thrown. */
final class AcquireSite extends Exception {
    private static final long serialVersionUID = 1;

    AcquireSite(String lockName) {
        super("the lock '" + lockName + "' was acquired here");
    }
}
