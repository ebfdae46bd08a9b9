package io.reactivelock.redis;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.RedisNoScriptException;
import io.lettuce.core.api.StatefulConnection;
import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.protocol.CommandArgs;
import io.lettuce.core.protocol.CommandType;
import io.reactivelock.Holder;
import io.reactivelock.redis.LockCommand.Pending;
import io.reactivelock.redis.LockCommand.Template;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Decides when a lone command tries a {@link Shortcut}. A wrong guess costs a round trip, and never changes a result.
 *
 * <p>An attempt tries it if the previous lone attempt found its lock free. A release tries it if its grant came from a
 * shortcut, and if the server has {@code SET IFEQ} (Redis 8.4, Valkey 8.1). A probe tests that, because a version
 * number says nothing about a proxy, and a server that ignored the condition would free another holder's lock. An error
 * reply, as after a failover to an older server, turns these releases off until the next probe.
 */
final class Shortcuts {
    /** A server without the condition is probed again after so many releases, because it may have been upgraded. */
    static final int RELEASES_PER_PROBE = 10_000;

    private static final Logger LOG = Loggers.getLogger(Shortcuts.class);
    private static final RedisScript FREE_LOCK = RedisScript.load("free-lock.lua");
    private static final int REMEMBERED_GRANTS = 256;

    /** The stored values of recent grants, by holder. A grant may displace another, so no lost lease leaks. (G7) */
    private final AtomicReferenceArray<byte @Nullable []> grants = new AtomicReferenceArray<>(REMEMBERED_GRANTS);

    private volatile boolean expectsFreeLock;
    private volatile boolean lacksScript;
    private volatile boolean hasCondition;

    /** Only the batcher's sender uses this. */
    private int releasesUntilProbe;

    /** Returns the shortcut for a command, or null if it needs a batch. Only the batcher's sender calls this. */
    @Nullable
    Shortcut find(Pending<?> pending, StatefulConnection<String, String> connection) {
        LockCommand<?> command = pending.command;
        if (command.template == Template.RELEASE) {
            byte[] held = forgetGrant(holderOf(command));
            return held != null && canRelease(command, connection) ? Shortcut.release(pending, held) : null;
        }
        if (command.template.expiry.length == 0 || !expectsFreeLock) {
            return null;
        }
        boolean byDigest = !lacksScript;
        lacksScript = false;
        return Shortcut.attempt(pending, holderOf(command), FREE_LOCK, byDigest);
    }

    /** Notes whether a lone attempt has found its lock free. The reply is then a token alone. */
    void learnFrom(CommandBatch batch, @Nullable String reply) {
        if (batch.size() == 1 && batch.command(0).template.expiry.length > 0) {
            expectsFreeLock = reply != null && Character.isDigit(reply.charAt(0)) && reply.indexOf(' ') < 0;
        }
    }

    /** Notes a shortcut's outcome. Returns true if the server has declined it, so that its command needs a repeat. */
    boolean declines(Shortcut shortcut, @Nullable String reply, @Nullable Throwable error) {
        if (reply != null) {
            if (!shortcut.isRelease()) {
                grants.set(slot(holderOf(shortcut.pending.command)), reply.getBytes(ISO_8859_1));
            }
            return false;
        }
        if (error != null && !(error instanceof RedisCommandExecutionException)) {
            return false;
        }
        if (error instanceof RedisNoScriptException) {
            lacksScript = true;
        } else if (!shortcut.isRelease()) {
            expectsFreeLock = false;
        } else if (error != null) {
            lacksCondition(error);
        }
        shortcut.decline();
        return true;
    }

    private byte @Nullable [] forgetGrant(Holder holder) {
        int slot = slot(holder);
        byte[] held = grants.get(slot);
        return held != null && Shortcut.isHeldBy(held, holder) && grants.compareAndSet(slot, held, null) ? held : null;
    }

    private boolean canRelease(LockCommand<?> command, StatefulConnection<String, String> connection) {
        if (hasCondition) {
            return true;
        }
        if (releasesUntilProbe-- == 0) {
            releasesUntilProbe = RELEASES_PER_PROBE;
            probe(new String(command.key, UTF_8) + ":probe", connection);
        }
        return false;
    }

    /** Sends a condition that must fail, for a key that never exists. The key has the lock's slot and access rights. */
    @SuppressWarnings("CatchingUnchecked") // even after an Error of the driver, the release needs an answer
    private void probe(String key, StatefulConnection<String, String> connection) {
        CommandArgs<String, String> args = RedisScript.args()
                .addKey(key)
                .add("1")
                .add("IFEQ")
                .add("0")
                .add("PX")
                .add(1);
        try {
            RedisScript.dispatch(connection, CommandType.SET, args, StringCodec.UTF8)
                    .onComplete((reply, error) -> {
                        if (error == null) {
                            hasCondition = reply == null;
                        } else {
                            lacksCondition(error);
                        }
                    });
        } catch (Throwable refused) {
            lacksCondition(refused);
        }
    }

    private void lacksCondition(Throwable reason) {
        hasCondition = false;
        LOG.debug("SET with IFEQ has failed, so releases use the script", reason);
    }

    private static Holder holderOf(LockCommand<?> command) {
        return Objects.requireNonNull(command.holder, "holder");
    }

    private static int slot(Holder holder) {
        return Math.floorMod(holder.low(), REMEMBERED_GRANTS);
    }
}
