package io.reactivelock.fencing;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The rejection of a token, because the storage has seen a higher token, or the same token from another holder. The
 * token's lease has ended, and a later holder has taken over. Nothing was written, and a retry with this token fails
 * again. Stop, or acquire the lock again.
 *
 * <p>A token is also rejected if the database has lost its advance, because an earlier holder may have written since.
 */
public final class StaleTokenException extends FencingException {
    private static final long serialVersionUID = 1L;
    private static final String NEXT_STEP = "; acquire the lock again, and read the current state before you write";

    private final String resource;
    private final long presented;
    private final long highest;

    /**
     * Creates an exception for a rejected token.
     *
     * @param resource the resource of the write
     * @param presented the value of the rejected token
     * @param highest the highest value that the storage has accepted, or 0 if it has lost the token's advance
     * @param cause the driver's exception, or null
     */
    public StaleTokenException(String resource, long presented, long highest, @Nullable Throwable cause) {
        super(
                "token " + presented + " of resource '" + FencingGuardException.excerpt(resource) + "' "
                        + reason(presented, highest) + NEXT_STEP,
                cause);
        this.resource = Objects.requireNonNull(resource, "resource");
        this.presented = presented;
        this.highest = highest;
    }

    private static String reason(long presented, long highest) {
        if (highest < presented) {
            return "has lost its advance in a crash or failover of the database";
        }
        return highest == presented
                ? "belongs to another holder, or was revoked"
                : "is stale: the highest is " + highest;
    }

    /** {@return the resource of the write} */
    public String resource() {
        return resource;
    }

    /** {@return the value of the rejected token} */
    public long presented() {
        return presented;
    }

    /** {@return the highest value that the storage has accepted, or 0 after a lost advance} */
    public long highest() {
        return highest;
    }

    private StaleTokenException(StaleTokenException refusal, String advice) {
        super(refusal.getMessage() + "; " + advice, refusal.getCause());
        this.resource = refusal.resource;
        this.presented = refusal.presented;
        this.highest = refusal.highest;
    }

    /**
     * Explains a refusal further, for a guard that knows what its caller should do.
     *
     * @param advice the text to add to the message
     * @return a copy with that text, or this exception if its message ends with the text already
     */
    public StaleTokenException withAdvice(String advice) {
        return String.valueOf(getMessage()).endsWith(advice) ? this : new StaleTokenException(this, advice);
    }
}
