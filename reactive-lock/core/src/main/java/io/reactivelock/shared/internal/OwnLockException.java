package io.reactivelock.shared.internal;

import io.reactivelock.LockRequest;

/** The refusal of a request whose caller holds the lock already, so that an API can word it for its callers. (A11) */
public final class OwnLockException extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    /**
     * @param caller the API's word for a caller, such as "chain" or "thread"
     */
    public OwnLockException(LockRequest request, String caller) {
        super("lock '" + request.name() + "' is already held by this " + caller + ", which would wait for itself; "
                + "make the request reentrant(), or go on with the lease that the " + caller + " has");
    }
}
