package io.reactivelock.shared.internal.tokens;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * What this process knows about the lease of one token, and about its advance in each database. {@link KnownTokens}
 * leads from a token to its state. Each value only changes away from its default. The state must not keep its token
 * reachable. Thread-safe. (E2, E23)
 */
public final class TokenState {
    /** Whether others can hold the lock at the same time, as with a permit or a read lock. It never advances. */
    public volatile boolean isShared;

    /** Whether the lock's call has failed before its work, so that the release ignores the minimum hold time. */
    public volatile boolean isUnused;

    /** Whether the subscriber has cancelled the work while the lease was valid. */
    public volatile boolean isCancelled;

    /** Whether the lease is a reader's of a read-write lock. */
    public volatile boolean isReadLock;

    /** The transaction in which the lock was taken, and until whose end it lasts, or null. */
    public volatile @Nullable Keeper keeper;

    private volatile List<Advance> advances = List.of();

    // Guarded by this
    private boolean hasStartedAdvance;
    private Mono<Void> unflushedRequest = Mono.empty();

    TokenState() {}

    /**
     * What a guard needs to know about the transaction that keeps a lock.
     *
     * @param isTest whether it is the transaction around a test, whose snapshot may be older than the lock
     * @param clientClosing completes when the lock client closes
     */
    public record Keeper(boolean isTest, Mono<Void> clientClosing) {}

    /** Returns the records in the order of their creation. A lease with any record is a fenced one. */
    public List<Advance> advances() {
        return advances;
    }

    /**
     * Returns the record for a database, and creates it as a due one if there is none.
     *
     * @param location the routing address and schema within the pool: empty if it has only one, or null if unknown
     */
    public synchronized Advance advanceIn(Object pool, @Nullable String location, Object guard) {
        for (Advance advance : advances) {
            if (advance.isAt(pool, location)) {
                return advance;
            }
        }
        Advance created = new Advance(pool, location, guard);
        advances = with(advances, created);
        return created;
    }

    /** Returns whether any record passes the test. */
    public boolean hasAdvance(Predicate<Advance> test) {
        for (Advance advance : advances) {
            if (test.test(advance)) {
                return true;
            }
        }
        return false;
    }

    /** Returns whether the advance has committed in any database of a pool. */
    public boolean hasAdvancedIn(Object pool) {
        return hasAdvance(advance -> advance.isIn(pool) && advance.isCommitted());
    }

    /** Returns whether the advance has committed in one database, which is never true of an unknown location. */
    public boolean hasAdvancedAt(Object pool, @Nullable String location) {
        return location != null && hasAdvance(advance -> advance.isAt(pool, location) && advance.isCommitted());
    }

    /**
     * Announces an advance without a flush, and returns whether it may be sent. Only a token's first advance may,
     * because an earlier one could still arrive after a crash, and so repeat it.
     *
     * @param recorded completes when the outcome of the request is in its record
     */
    public synchronized boolean tryStartUnflushed(Mono<Void> recorded) {
        if (hasStartedAdvance) {
            return false;
        }
        hasStartedAdvance = true;
        unflushedRequest = recorded;
        return true;
    }

    /** Announces any other advance. It must wait for the result, and then consult the records. */
    public synchronized Mono<Void> startDurable() {
        hasStartedAdvance = true;
        return unflushedRequest;
    }

    private static <T> List<T> with(List<T> list, T element) {
        if (list.isEmpty()) {
            return List.of(element);
        }
        List<T> longer = new ArrayList<>(list);
        longer.add(element);
        return List.copyOf(longer);
    }
}
