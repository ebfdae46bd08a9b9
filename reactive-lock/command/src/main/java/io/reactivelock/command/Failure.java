package io.reactivelock.command;

/** The end of a command, with a message for the user and an exit code. */
final class Failure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final int code;

    Failure(int code, String message) {
        super(message);
        this.code = code;
    }

    static Failure usage(String message) {
        return new Failure(Exit.USAGE, message);
    }

    int code() {
        return code;
    }
}
