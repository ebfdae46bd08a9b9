package io.reactivelock.fencing.internal.fence;

/** One database's SQL for {@code CleanupSteps}. Ages are in seconds, and names in hexadecimal UTF-8. */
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

    /**
     * Returns a query for the highest token of the fences that have reached an age, or for 0. It must be below each
     * younger fence whose token is a timestamp within that age, or without such fences, below the highest younger one.
     */
    String highestBelowYoung(long age);

    /** Returns the statement that raises the floor row to a token, and keeps its time. */
    String raiseFloor(long token);

    /** Returns a query that replies with 1 if the floor row has reached an age, and otherwise with 0. */
    String countFloor(long age);

    /** Returns a query for the number of fences whose tokens are outside a range. */
    String countOutside(long minToken, long maxToken);

    /**
     * Returns a query for the next fence after a name that has reached an age and has one of the tokens, which are
     * separated by commas. It replies with its name, which is empty at the end.
     */
    String nextWithToken(String tokens, long age, String after);

    /** Returns the statement that resets the age of a fence, or of the floor row for the empty name. */
    String refresh(String name);

    /** Returns the GRANT statements that a cleanup needs in addition to those of a guarded write. */
    String grants();
}
