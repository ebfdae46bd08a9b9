package io.reactivelock.shared.internal.tokens;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The record of one token's advance in one database. An <em>advance</em> stores the token in its lock's fence, which
 * then rejects all lower tokens. {@link TokenState} has these records. Thread-safe. (E2, E23)
 *
 * <pre>
 * state      reached by                                   the next transaction in that database
 * ---------  -------------------------------------------  ------------------------------------------------
 * no record  a plain lock client                          does not check the lease, unless it gets the token
 * DUE        a lock sequence that begins a transaction,   advances in its opening request
 *            or a thread's lease on a fenced DataSource
 * UNFLUSHED  an opening request on PostgreSQL             requires the exact token, and never advances again
 * DURABLE    any advance that waits for the disk          requires the exact token
 * </pre>
 *
 * <p>A record in any database makes the lease a <em>fenced</em> one, whose advance is due in all others. The record of
 * a shared lease stays {@code DUE}, although it never advances.
 */
public final class Advance {
    private enum State {
        DUE,
        UNFLUSHED,
        DURABLE
    }

    private final Object pool;
    private final @Nullable String location;
    private final Object guard;
    private volatile State state = State.DUE;

    Advance(Object pool, @Nullable String location, Object guard) {
        this.pool = pool;
        this.location = location;
        this.guard = guard;
    }

    /** Returns whether the advance goes through this pool, which is compared by identity. */
    public boolean isIn(Object other) {
        return pool == other;
    }

    boolean isAt(Object otherPool, @Nullable String otherLocation) {
        return isIn(otherPool) && Objects.equals(location, otherLocation);
    }

    /** Returns what the first guard of this record has left for other pools, such as its options. */
    public Object guard() {
        return guard;
    }

    public boolean isCommitted() {
        return state != State.DUE;
    }

    /** Returns whether a crash can lose the advance. A repeat would hide that loss, and the stale reads since then. */
    public boolean isUnflushed() {
        return state == State.UNFLUSHED;
    }

    /** Records the commit of the advance. Only the first one counts. */
    public synchronized void committed(boolean isFlushed) {
        if (state == State.DUE) {
            state = isFlushed ? State.DURABLE : State.UNFLUSHED;
        }
    }
}
