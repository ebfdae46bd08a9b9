package io.reactivelock.operate.page;

import io.reactivelock.spi.ListedLock;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The counts of one pass, in memory that does not grow with the store. Thread-safe. */
final class PassCounts {
    private final long started;
    private final Ranking ranking = new Ranking();
    private long held;
    private long waiting;
    private long awaited;
    private long heldSince = LockSnapshot.UNKNOWN;
    private @Nullable Long ended;

    PassCounts(long started) {
        this.started = started;
    }

    synchronized void add(LockSource source, List<ListedLock> locks) {
        long now = source.now();
        for (ListedLock lock : locks) {
            LockSnapshot seen = new LockSnapshot(source, lock, now);
            ranking.add(seen);
            held += lock.holds().isEmpty() ? 0 : 1;
            waiting += lock.waiting();
            awaited += lock.waiting() > 0 ? 1 : 0;
            heldSince = Math.min(heldSince, seen.heldSince());
        }
    }

    synchronized void end(long now) {
        ended = now;
    }

    synchronized List<LockSnapshot> rows() {
        return ranking.rows();
    }

    synchronized PageJson figures(long now) {
        return new PageJson()
                .put("held", held)
                .put("waiting", waiting)
                .put("awaited", awaited)
                .put("longest", heldSince == LockSnapshot.UNKNOWN ? null : now - heldSince)
                .put("startedAgo", now - started)
                .put("endedAgo", ended == null ? null : now - ended);
    }
}
