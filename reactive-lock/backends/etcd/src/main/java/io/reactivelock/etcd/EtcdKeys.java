package io.reactivelock.etcd;

import com.google.protobuf.ByteString;
import io.reactivelock.Holder;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * The key layout. Lock names contain no control characters, so the bytes 0, 1 and 2 can end a name:
 *
 * <pre>
 * lock/&lt;name&gt; 0 &lt;holder&gt;     an entry: the holder or a waiter, ordered by create revision
 * lock/&lt;name&gt; 1              the last token, if a token was raised above the revisions
 * lock/&lt;name&gt; 2              the note: a token, its start time in milliseconds, and a text
 * lock/ 0 &lt;client&gt; &lt;lease&gt;   the last user of this etcd lease; outlives a released entry
 * </pre>
 */
record EtcdKeys(String prefix, String client) {
    private static final char ENTRIES = 0;
    private static final char RAISED = 1;
    private static final char NOTE = 2;
    private static final int HOLDER_LENGTH = 32;

    /** Returns the prefix of a lock's entries. They sort before {@link #raised}. */
    ByteString entries(String name) {
        return key(name + ENTRIES);
    }

    ByteString entry(String name, Holder holder) {
        return key(name + ENTRIES + holder);
    }

    ByteString raised(String name) {
        return key(name + RAISED);
    }

    /** Returns the exclusive end of the range that holds a lock's entries and its raised token. */
    ByteString end(String name) {
        return note(name);
    }

    ByteString note(String name) {
        return key(name + NOTE);
    }

    ByteString user(long lease) {
        return key(ENTRIES + client + HexFormat.of().toHexDigits(lease));
    }

    /** Returns the prefix of the user keys of this client's etcd leases. */
    ByteString users() {
        return key(ENTRIES + client);
    }

    /** Returns the exclusive end of the user keys. They continue with hexadecimal digits, which sort before "g". */
    ByteString usersEnd() {
        return key(ENTRIES + client + "g");
    }

    /** Returns whether the key is a user key of any client. */
    boolean isUser(ByteString key) {
        return key.startsWith(entries(""));
    }

    /** Returns the common start of the keys of all locks whose names have this start. */
    ByteString startingWith(String start) {
        return key(start);
    }

    /** Returns the lock name of an entry's key, or null for another key below the prefix. */
    @Nullable
    String lockName(ByteString key) {
        int end = key.size() - HOLDER_LENGTH - 1;
        return end > prefix.length() && key.byteAt(end) == ENTRIES && key.isValidUtf8()
                ? key.substring(prefix.length(), end).toStringUtf8()
                : null;
    }

    /** Returns a key that any etcd user with access to the prefix may read. */
    ByteString any() {
        return key("");
    }

    private ByteString key(String rest) {
        return ByteString.copyFromUtf8(prefix + rest);
    }

    static boolean isRaised(ByteString key) {
        return key.byteAt(key.size() - 1) == RAISED;
    }

    /**
     * Returns the holder of an entry.
     *
     * @throws IllegalArgumentException if the key is not an entry
     */
    static Holder holder(ByteString key) {
        return Holder.parse(
                key.substring(Math.max(0, key.size() - HOLDER_LENGTH)).toStringUtf8());
    }
}
