package io.reactivelock.fencing.internal;

/** One database's SQL for the steps of {@link FenceCleanup}. Ages are in seconds, and names in hexadecimal UTF-8. */
public interface CleanupSql {
    /** Returns a statement that deletes nothing, but fails without the privilege to delete fences. */
    String probe();

    /** Returns the call that raises the floor. It replies with the highest token to delete, or 0 if there is none. */
    String begin(long age);

    /**
     * Returns the call that deletes the next old fences after a name. It replies with their number, a colon, and the
     * name after which to continue, which is empty at the end.
     */
    String batch(long age, long upTo, String after);

    /** Tells whether a driver's error reports a missing privilege. */
    boolean lacksPrivilege(Throwable error);

    /** Returns the GRANT statements that a cleanup needs in addition to those of a guarded write. */
    String grants();
}
