package io.reactivelock.command;

/** The exit codes of {@code rlock} itself. They follow sysexits.h, the shell and timeout(1). */
final class ExitCode {
    static final int OK = 0;

    /** The lock is not held, or the operator declined. */
    static final int NO = 1;

    static final int USAGE = 64;

    /** The store or the guard failed or did not reply. */
    static final int UNAVAILABLE = 69;

    /** A fault of this program or of its machine. */
    static final int INTERNAL = 70;

    static final int BUSY = 75;
    static final int LOST = 76;

    /** The program succeeded, but processes that outlived it were ended. */
    static final int CUT = 77;

    static final int TIMED_OUT = 124;

    /** The number of the signal is added. */
    static final int SIGNAL = 128;

    private ExitCode() {}
}
