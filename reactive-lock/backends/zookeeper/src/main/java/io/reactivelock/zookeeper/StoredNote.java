package io.reactivelock.zookeeper;

import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.spi.LockNote;
import java.time.Instant;

/**
 * A note in its stored form: {@code <token> <since> <kept> <text>}.
 *
 * @param since the time of the first note with this token, in milliseconds; 0 in the first note, which uses the node's
 *     modification time instead
 * @param keptMillis how long the note is kept after the write
 * @param writtenAt the server time of the write, in milliseconds
 * @param version the version of the node
 */
record StoredNote(long token, long since, long keptMillis, String words, long writtenAt, int version) {
    static StoredNote of(NotePath path, Requests.Data data) {
        String[] parts = data.text().split(" ", 4);
        try {
            return new StoredNote(
                    Long.parseLong(parts[0]),
                    Long.parseLong(parts[1]),
                    Long.parseLong(parts[2]),
                    parts[3],
                    data.stat().getMtime(),
                    data.stat().getVersion());
        } catch (NumberFormatException | ArrayIndexOutOfBoundsException e) {
            throw new LockBackendException(
                    path.name(),
                    Kind.PERMANENT,
                    "the node " + path.node() + " does not contain a valid note; delete that node",
                    e);
        }
    }

    /** Returns this note as the successor of {@code last}. It keeps the start time if the token is the same. */
    StoredNote after(StoredNote last) {
        long first = last.token == token ? last.firstWrittenAt() : 0;
        return new StoredNote(token, first, keptMillis, words, 0, 0);
    }

    private long firstWrittenAt() {
        return since == 0 ? writtenAt : since;
    }

    long keptUntil() {
        return writtenAt + keptMillis;
    }

    String text() {
        return token + " " + since + " " + keptMillis + " " + words;
    }

    LockNote note() {
        return new LockNote(token, Instant.ofEpochMilli(firstWrittenAt()), words);
    }
}
