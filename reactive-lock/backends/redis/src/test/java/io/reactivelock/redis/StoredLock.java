package io.reactivelock.redis;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.reactivelock.Holder;
import java.nio.ByteBuffer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A lock's stored value, parsed as docs/internals/store-formats.md describes it.
 *
 * @param token the last token
 * @param holder the last holder; null if it has released the lock
 * @param contended whether the lock has waiters
 */
record StoredLock(long token, @Nullable Holder holder, boolean contended) {
    private static final Pattern FORMAT =
            Pattern.compile("(\\d{16,19})-...((.{16})\\d{7}( \\d+ \\S*?)?)?(\\+?)", Pattern.DOTALL);

    static StoredLock parse(byte[] value) {
        Matcher matcher = FORMAT.matcher(new String(value, ISO_8859_1));
        if (!matcher.matches()) {
            throw new IllegalArgumentException("not a lock: " + matcher);
        }
        Holder holder = null;
        if (matcher.group(3) != null) {
            ByteBuffer bytes = ByteBuffer.wrap(matcher.group(3).getBytes(ISO_8859_1));
            holder = new Holder(bytes.getLong(), bytes.getLong());
        }
        return new StoredLock(
                Long.parseLong(matcher.group(1)), holder, !matcher.group(5).isEmpty());
    }
}
