package io.reactivelock.spi;

import io.reactivelock.Holder;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * One grant, as a {@link LockDirectory} read it. Immutable and thread-safe.
 *
 * @param holder the holder that the store knows, or its {@link #standIn() stand-in} after a revocation
 * @param permits the number of permits; 1 for a lock
 * @param token the highest token that the grant reserves. Hand-offs inside a client use several tokens of one grant
 * @param remaining the longest time that the lease can last without a renewal. A store that records no expiry reports
 *     the whole lease time
 * @param heldFor the age of the grant by the server's clock, or null if the store does not record it
 */
public record ListedHold(
        Holder holder,
        int permits,
        long token,
        Duration remaining,
        @Nullable Duration heldFor) {
    /** The client id of every stand-in: "revoke" in ASCII. */
    private static final long REVOKED_CLIENT = 0x7265_766f_6b65L;

    /** {@return whether an operator has revoked this grant, so that a stand-in keeps the lock taken} */
    public boolean isRevoked() {
        return holder.client() == REVOKED_CLIENT;
    }

    /**
     * {@return the holder that replaces this one in a revocation} Every operator derives the same stand-in, so a second
     * operator can finish the revocation of a first. A stand-in is its own stand-in.
     */
    public Holder standIn() {
        // Redis recognises a repeated release by the first bytes, so these must differ from the holder's. (C3)
        return isRevoked() ? holder : new Holder(~holder.high(), holder.low()).withClient(REVOKED_CLIENT);
    }
}
