package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.PATIENCE;

import io.reactivelock.testservers.ReplyDelay;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The databases of tests that run side by side, as they do when replies are delayed. A test counts the sessions and the
 * rows of its database, so it needs that database for itself until it ends.
 */
public final class SpareDatabases {
    /** The creation of a schema costs more processor time than a test, so further tests wait for a free database. */
    private static final int MOST = 96;

    private static final Map<GuardDatabase, SpareDatabases> BY_SHARED = new ConcurrentHashMap<>();

    private final GuardDatabase shared;

    private final BlockingQueue<GuardDatabase> free = new LinkedBlockingQueue<>();

    private int created;

    private SpareDatabases(GuardDatabase shared) {
        this.shared = shared;
    }

    /** Returns a database like the shared one that no other test uses. Without a delay, that is the shared one. */
    @SuppressWarnings("unchecked") // each database returns its own type
    public static <D extends GuardDatabase> D borrow(D shared) {
        return ReplyDelay.isSet() ? (D) of(shared).take() : shared;
    }

    /** Offers a database to later tests, once its test has left nothing open in it. */
    public static void giveBack(GuardDatabase shared, GuardDatabase borrowed) {
        if (!borrowed.equals(shared)) {
            of(shared).free.add(borrowed);
        }
    }

    private static SpareDatabases of(GuardDatabase shared) {
        return BY_SHARED.computeIfAbsent(shared, SpareDatabases::new);
    }

    /** Creates one database at a time, because PostgreSQL's script takes a lock that all schemas share. */
    private synchronized GuardDatabase take() {
        GuardDatabase returned = created < MOST ? free.poll() : awaitFree();
        if (returned != null) {
            return returned;
        }
        created++;
        return shared.another();
    }

    /** Returns null if no database comes back, because failed tests have kept them all. */
    private @Nullable GuardDatabase awaitFree() {
        try {
            return free.poll(PATIENCE.toSeconds(), TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted during the wait for a database", e);
        }
    }
}
