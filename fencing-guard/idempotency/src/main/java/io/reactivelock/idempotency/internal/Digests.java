package io.reactivelock.idempotency.internal;

import io.reactivelock.shared.internal.Sha256;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The hashes that identify a key and a request. They are stored, so a change would make every retry run again or fail.
 * Each text is hashed as its length and its UTF-16 units, so that no two inputs have the same bytes.
 */
final class Digests {
    private Digests() {}

    static String operation(@Nullable String caller, String key) {
        MessageDigest digest = Sha256.newDigest();
        digest.update(caller == null ? ByteBuffer.allocate(4).putInt(-1).array() : bytes(caller));
        return HexFormat.of().formatHex(digest.digest(bytes(key)));
    }

    static String fingerprint(String method, String target, byte[] body) {
        MessageDigest digest = Sha256.newDigest();
        digest.update(bytes(method));
        digest.update(bytes(target));
        return HexFormat.of().formatHex(digest.digest(body));
    }

    /** Includes the key, so that equal credentials do not have the same hash in each row. */
    static String credentials(String key, List<String> credentials) {
        MessageDigest digest = Sha256.newDigest();
        credentials.forEach(credential -> digest.update(bytes(credential)));
        return HexFormat.of().formatHex(digest.digest(bytes(key)));
    }

    private static byte[] bytes(String text) {
        ByteBuffer bytes = ByteBuffer.allocate(4 + 2 * text.length()).putInt(text.length());
        bytes.asCharBuffer().put(text);
        return bytes.array();
    }
}
