package io.reactivelock.command.terminal;

/** The exit codes of {@code rlock} itself. They follow sysexits.h, the shell and timeout(1). */
public final class ExitCode {
    public static final int OK = 0;

    /** The lock is not held, or the operator declined. */
    public static final int NO = 1;

    public static final int USAGE = 64;

    /** The store or the guard failed or did not reply. */
    public static final int UNAVAILABLE = 69;

    /** A fault of this program or of its machine. */
    public static final int INTERNAL = 70;

    public static final int BUSY = 75;
    public static final int LOST = 76;

    /** The program succeeded, but processes that outlived it were ended. */
    public static final int CUT = 77;

    public static final int TIMED_OUT = 124;

    /** The number of the signal is added. */
    public static final int SIGNAL = 128;

    private ExitCode() {}
}
