package io.reactivelock.redis;

import io.lettuce.core.RedisCommandExecutionException;
import io.reactivelock.redis.LockCommand.Pending;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The lean batches of one batcher. A lean batch declares no queue keys, which saves the server a sixth of its work for
 * uncontended locks. {@code lock.lua} ends it before the first command that needs them, and the rest is repeated in a
 * full batch. Later commands on the locks of a lean batch wait for its reply, so that they cannot overtake a repeat.
 *
 * <p>Only the batcher's sender uses an instance.
 */
final class LeanBatches {
    /** So many batches stay full at the start and after a repeat, so that contention seldom costs a round trip. */
    static final int PAUSE = 32;

    private final Deque<CommandBatch> sent = new ArrayDeque<>();
    private final Set<String> lockNames = new HashSet<>();
    private int pause = PAUSE;

    /** Makes a batch lean if the fast path is likely to serve all of its commands. */
    void consider(CommandBatch batch) {
        if (batch.size() < 2 || !isPlain(batch)) {
            return;
        }
        if (pause > 0) {
            pause--;
            return;
        }
        batch.makeLean();
        sent.add(batch);
        for (int i = 0; i < batch.size(); i++) {
            lockNames.add(batch.command(i).lockName);
        }
    }

    private static boolean isPlain(CommandBatch batch) {
        for (int i = 0; i < batch.size(); i++) {
            if (!batch.command(i).template.isPlain) {
                return false;
            }
        }
        return true;
    }

    /** Notes a lean batch's outcome, on any thread. Returns true if the server has rejected all of it. */
    static boolean settle(CommandBatch batch, @Nullable String reply, @Nullable Throwable error) {
        if (error instanceof RedisCommandExecutionException) {
            batch.markServed(0);
            return true;
        }
        batch.markServed(reply == null ? batch.size() : countLines(reply));
        return false;
    }

    private static int countLines(String reply) {
        int lines = reply.isEmpty() ? 0 : 1;
        for (int end = reply.indexOf('\n'); end >= 0; end = reply.indexOf('\n', end + 1)) {
            lines++;
        }
        return lines;
    }

    boolean isEmpty() {
        return sent.isEmpty();
    }

    boolean delays(Pending<?> pending) {
        return lockNames.contains(pending.command.lockName);
    }

    boolean hasSettled() {
        CommandBatch first = sent.peek();
        return first != null && first.served() >= 0;
    }

    /** Forgets the settled batches, and puts the commands that they have not served before the waiting ones. */
    void retire(Deque<Pending<?>> waiting) {
        while (hasSettled()) {
            CommandBatch batch = sent.remove();
            for (int i = batch.size() - 1; i >= 0; i--) {
                lockNames.remove(batch.command(i).lockName);
                if (i >= batch.served()) {
                    pause = PAUSE;
                    waiting.addFirst(batch.pending(i));
                }
            }
        }
    }
}
