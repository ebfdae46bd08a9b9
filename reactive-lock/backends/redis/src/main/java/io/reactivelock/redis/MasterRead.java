package io.reactivelock.redis;

import io.lettuce.core.protocol.ProtocolKeyword;

/** Reads that must reach the master. A connection with {@code ReadFrom} sends Lettuce's own constants to a replica. */
@SuppressWarnings("deprecation") // the name() of an enum implements a deprecated method
enum MasterRead implements ProtocolKeyword {
    INFO,
    SCAN;

    @Override
    public byte[] getBytes() {
        return ScriptFormat.bytes(name());
    }
}
