package io.reactivelock.chaos.fault;

import java.util.List;
import reactor.core.publisher.Mono;

/**
 * The lock servers' own record of the holders of each lock, in the order on which the servers agreed. Safe for use by
 * several threads.
 */
public interface LockLog {
    /**
     * Writes the time into the log, so that all following changes are known to be later.
     *
     * @return the position of the mark, or an error while the servers accept no writes
     */
    Mono<Long> mark();

    /**
     * Reads the log. Waits for servers that are restarting.
     *
     * @param position the position of a mark
     * @return all changes from that mark until now
     */
    Mono<List<Change>> after(long position);

    /** A change that the servers have carried out. */
    sealed interface Change {}

    /**
     * A client has taken a place in the queue of a lock. The client in the first place holds the lock.
     *
     * @param lock the name of the lock
     * @param place the name of the place, which is unique for this lock
     * @param token the position in the log, which is also the client's fencing token
     */
    record Entered(String lock, String place, long token) implements Change {}

    /**
     * A place has been removed, for any reason.
     *
     * @param lock the name of the lock
     * @param place the name of the place
     */
    record Left(String lock, String place) implements Change {}

    /**
     * A time mark.
     *
     * @param nanoTime the value of {@link System#nanoTime} before the mark was written
     */
    record Marked(long nanoTime) implements Change {}
}
