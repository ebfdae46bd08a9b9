package io.reactivelock.internal;

import io.reactivelock.Holder;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.function.Consumer;

/**
 * Creates holders from new random bytes. It keeps only the client's id, because a snapshot can clone a process, and
 * two clones with the same holders would mistake each other's grants for their own. The JDK's secure generator mixes
 * bytes of the operating system into every result. On Linux it reads a device that never blocks. (G3)
 */
final class HolderSource {
    private static final int BYTES = 2 * Long.BYTES;

    private final Consumer<byte[]> random;

    /** The id that all holders of this source share. */
    final long client;

    HolderSource() {
        this(new SecureRandom()::nextBytes);
    }

    /**
     * @param random fills an array with random bytes
     */
    HolderSource(Consumer<byte[]> random) {
        this.random = random;
        client = draw().client();
    }

    Holder next() {
        return draw().withClient(client);
    }

    private Holder draw() {
        byte[] drawn = new byte[BYTES];
        random.accept(drawn);
        ByteBuffer bytes = ByteBuffer.wrap(drawn);
        return new Holder(bytes.getLong(), bytes.getLong());
    }
}
