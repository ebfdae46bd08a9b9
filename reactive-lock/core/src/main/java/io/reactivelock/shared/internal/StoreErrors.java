package io.reactivelock.shared.internal;

import io.reactivelock.LockBackendException;

/** The refusals that several lock stores report in the same words. */
public final class StoreErrors {
    public static final String NO_TOKENS =
            "the fencing tokens of this lock are used up; check tokenAbove, and use another name";
    public static final String OTHER_LIMIT = "all requests for permits of one name need the same limit";
    public static final String OTHER_KIND = "a lock and permits with one name would not exclude each other; give the"
            + " permits another name, or replace the lock with all permits or a write lock";

    private StoreErrors() {}

    public static LockBackendException noTokens(String lockName) {
        return new LockBackendException(lockName, LockBackendException.Kind.PERMANENT, NO_TOKENS, null);
    }
}
