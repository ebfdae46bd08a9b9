package io.reactivelock.redis;

import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.RedisNoScriptException;
import io.reactivelock.redis.LockCommand.Pending;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a lone attempt tries a {@link Shortcut}: if the previous lone attempt found its lock free. A wrong guess
 * costs a round trip, and never changes a result.
 *
 * <p>Releases have no shortcut. A master passes a conditional {@code SET} on to its replicas, and a replica before
 * Redis 8.4 rejects it and keeps the lock.
 */
final class Shortcuts {
    private static final RedisScript FREE_LOCK = RedisScript.load("free-lock.lua");

    private volatile boolean expectsFreeLock;
    private volatile boolean lacksScript;

    /** Returns the shortcut for a command, or null if it needs a batch. Only the batcher's sender calls this. */
    @Nullable
    Shortcut find(Pending<?> pending) {
        LockCommand<?> command = pending.command;
        if (command.template.expiry.length == 0 || !expectsFreeLock) {
            return null;
        }
        boolean byDigest = !lacksScript;
        lacksScript = false;
        return Shortcut.attempt(pending, Objects.requireNonNull(command.holder, "holder"), FREE_LOCK, byDigest);
    }

    /** Notes whether a lone attempt has found its lock free. The reply is then a token alone. */
    void learnFrom(CommandBatch batch, @Nullable String reply) {
        if (batch.size() == 1 && batch.command(0).template.expiry.length > 0) {
            expectsFreeLock = reply != null && Character.isDigit(reply.charAt(0)) && reply.indexOf(' ') < 0;
        }
    }

    /** Notes a shortcut's outcome. Returns true if the server has declined it, so that its command needs a repeat. */
    boolean declines(Shortcut shortcut, @Nullable String reply, @Nullable Throwable error) {
        if (reply != null || (error != null && !(error instanceof RedisCommandExecutionException))) {
            return false;
        }
        if (error instanceof RedisNoScriptException) {
            lacksScript = true;
        } else {
            expectsFreeLock = false;
        }
        shortcut.decline();
        return true;
    }
}
