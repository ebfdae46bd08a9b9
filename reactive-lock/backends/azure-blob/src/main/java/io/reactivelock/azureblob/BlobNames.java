package io.reactivelock.azureblob;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Base64;

/** Encodes lock names as base64url, because other characters are ambiguous in a URL. */
final class BlobNames {
    private static final int BITS_PER_CHARACTER = 6;

    private BlobNames() {}

    static String of(String lockName) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(lockName.getBytes(UTF_8));
    }

    /**
     * Returns the start that the blobs of a prefix share. A last, partial character depends on the name's next byte.
     */
    static String startOf(String prefix) {
        return of(prefix).substring(0, prefix.getBytes(UTF_8).length * Byte.SIZE / BITS_PER_CHARACTER);
    }

    /** @throws IllegalArgumentException if no lock has this blob name */
    static String lockName(String blobName) {
        String name = new String(Base64.getUrlDecoder().decode(blobName), UTF_8);
        if (!of(name).equals(blobName)) {
            throw new IllegalArgumentException("the blob name is not UTF-8 in base64url");
        }
        return name;
    }
}
