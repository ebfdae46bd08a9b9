package io.reactivelock.chaos.fault;

/** A fault was not injected, because its target was missing or busy. That is expected, so it has no stack trace. */
final class NotInjectedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    NotInjectedException(String why) {
        super(why, null, false, false);
    }
}
