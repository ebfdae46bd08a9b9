package io.reactivelock.record;

import io.reactivelock.LockBackendException;
import java.util.Optional;
import reactor.core.publisher.Mono;

/**
 * A store that keeps one {@link LockRecord} per lock name. It never deletes one, unless it can {@link #initialize}
 * the next.
 *
 * <p>Implementations must be thread-safe and must not block. Each subscription sends a request, and nothing is sent
 * before it. Results are final: no server failure may undo them. Errors are {@link LockBackendException}s; a stored
 * value that is not a lock record is a {@code PERMANENT} error.
 */
public interface RecordStore {
    /**
     * Reads the record of a lock.
     *
     * @param name the lock name
     * @return the latest record, or empty if the name has none
     */
    Mono<LockRecord> read(String name);

    /**
     * Writes the first record of a lock.
     *
     * @param name the lock name
     * @param record the record to write
     * @return true if it was written, false if a record already exists; never empty
     */
    Mono<Boolean> create(String name, LockRecord record);

    /**
     * Gives a lock without a record a free one, whose numbers the store chooses. A store that deletes records
     * implements this method, and starts above the version and the tokens of every earlier record of that name.
     *
     * @param name the lock name
     * @return the stored record, which may be that of a faster client. By default empty, and then the first record
     *     starts at 1 and is written with {@link #create}
     */
    default Mono<LockRecord> initialize(String name) {
        return Mono.empty();
    }

    /**
     * Replaces a record atomically if it equals the expected record.
     *
     * @param name the lock name
     * @param expected the record that must be stored, equal in all fields
     * @param record the record to write
     * @return true if it was written, false if another record was stored; never empty. False is also allowed if the
     *     driver sent the request twice and the first one succeeded
     */
    Mono<Boolean> replace(String name, LockRecord expected, LockRecord record);

    /**
     * Tells how long ago a held record was written. The backend asks when an attempt finds a record that it has not
     * seen appear. Without an answer, a process that tries once never takes an expired lock.
     *
     * @param name the lock name
     * @param record the record that {@link #read} has just returned
     * @return the age, which is {@link RecordAge#ZERO} if the record has changed. By default empty, which means that
     *     the store cannot tell; the backend then logs a warning, as it does for an error
     */
    default Mono<RecordAge> age(String name, LockRecord record) {
        return Mono.empty();
    }

    /**
     * {@return a number that the token of each new grant exceeds; by default 0} A store whose records can return from a
     * backup raises it with each reply, so that an old record repeats no token. {@link #replace} may return false for a
     * grant whose token is too low by then. The method sends no request.
     */
    default long tokenFloor() {
        return 0;
    }

    /** {@return a pass over all records, or empty if the store can only look up names} The result never changes. */
    default Optional<RecordListing> listing() {
        return Optional.empty();
    }
}
