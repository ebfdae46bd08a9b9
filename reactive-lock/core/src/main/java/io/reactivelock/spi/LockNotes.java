package io.reactivelock.spi;

import java.time.Duration;
import reactor.core.publisher.Mono;

/**
 * An optional capability of a {@link LockBackend}: one short note per lock name, which a holder writes and all clients
 * can read. A note can name the holder, for example. Notes are stored apart from locks, so a lock without a note costs
 * nothing extra. See {@link LockBackend#notes()}. The rules of {@code LockBackend} apply here too.
 *
 * <p>Writes are ordered by the fencing token, not by the lock, so a late holder never replaces the note of its
 * successor. Notes never affect locking, but scheduled jobs record their periods in them: a read must see each
 * confirmed write, and a note may have to last for years.
 */
public interface LockNotes {
    /** The maximum length of a note, in bytes of UTF-8. The caller checks it. */
    int MAX_BYTES = 1024;

    /**
     * Writes a note, unless the stored note has a higher token. The call is idempotent.
     *
     * @param name the lock name
     * @param token the value of the writer's fencing token
     * @param text the text of the note
     * @param kept how long to keep the note unless it is replaced; rounded up to the backend's unit
     * @return true if the note was written, or false if a later holder has written one; never empty
     */
    Mono<Boolean> write(String name, long token, String text, Duration kept);

    /**
     * Reads the note of a lock.
     *
     * @param name the lock name
     * @return the note, or empty if there is none
     */
    Mono<LockNote> read(String name);
}
