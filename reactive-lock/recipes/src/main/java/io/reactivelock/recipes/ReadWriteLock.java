package io.reactivelock.recipes;

import io.reactivelock.CheckReturnValue;
import io.reactivelock.LockRequest;
import io.reactivelock.shared.internal.Shares;

/**
 * A lock for many readers or one writer. Immutable.
 *
 * <p>Both sides are requests for permits of one name, and work with every client API. A reader takes one permit, and a
 * writer takes all. Requests are served in arrival order, so readers cannot starve a writer, and the readers behind a
 * writer are admitted together. A writer's fencing token is above the tokens of all earlier readers and writers.
 *
 * <pre>{@code
 * ReadWriteLock prices = ReadWriteLock.of(LockRequest.of("prices"));
 *
 * locks.withLock(prices.read(), lease -> report()).subscribe();
 * locks.withLock(prices.write(), lease -> change(lease.token())).subscribe();
 * }</pre>
 */
@CheckReturnValue
public final class ReadWriteLock {
    /** The maximum number of concurrent readers. Further readers wait. */
    public static final int MAX_READERS = Shares.TOTAL;

    private final LockRequest terms;

    private ReadWriteLock(LockRequest terms) {
        this.terms = terms;
    }

    /**
     * Creates a read-write lock.
     *
     * @param terms the lock name, lease time, wait time and other settings, for both readers and writers
     * @return the lock
     */
    public static ReadWriteLock of(LockRequest terms) {
        return new ReadWriteLock(terms.permits(1, MAX_READERS));
    }

    /**
     * {@return the request for a reader} A reader must release its lease before it writes. A write request inside the
     * read would wait for itself, and is rejected.
     */
    public LockRequest read() {
        return terms;
    }

    /** {@return the request for a writer} */
    public LockRequest write() {
        return terms.permits(MAX_READERS, MAX_READERS);
    }
}
