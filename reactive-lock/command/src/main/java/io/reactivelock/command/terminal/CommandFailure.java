package io.reactivelock.command.terminal;

/** The end of a command, with a message for the user and an exit code. */
public final class CommandFailure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final int code;

    public CommandFailure(int code, String message) {
        super(message);
        this.code = code;
    }

    public static CommandFailure usage(String message) {
        return new CommandFailure(ExitCode.USAGE, message);
    }

    public int code() {
        return code;
    }
}
