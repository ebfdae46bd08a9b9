package io.reactivelock.command;

/** The end of a command, with a message for the user and an exit code. */
final class CommandFailure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final int code;

    CommandFailure(int code, String message) {
        super(message);
        this.code = code;
    }

    static CommandFailure usage(String message) {
        return new CommandFailure(ExitCode.USAGE, message);
    }

    int code() {
        return code;
    }
}
