package io.reactivelock.redis;

import io.lettuce.core.RedisNoScriptException;
import io.reactivelock.redis.ScriptKeys.Scope;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The batches that the server has rejected without running them, so that they are safe to repeat: with the script's
 * text, or with fewer keys. Thread-safe.
 */
final class RejectedBatches {

    private final ScriptKeys keys;
    private final Queue<Rejected> rejected = new ConcurrentLinkedQueue<>();

    /** @param narrower the keys to declare next time; null if the server did not know the script */
    private record Rejected(CommandBatch batch, @Nullable Scope narrower) {}

    RejectedBatches(ScriptKeys keys) {
        this.keys = keys;
    }

    /** Notes a batch's error. Returns false if a repeat would not help. */
    boolean offer(CommandBatch batch, Throwable error) {
        Scope narrower = keys.narrow(batch.scope, error);
        return (error instanceof RedisNoScriptException || narrower != null)
                && rejected.add(new Rejected(batch, narrower));
    }

    boolean isEmpty() {
        return rejected.isEmpty();
    }

    /** Passes on the repeats, in the order of the rejections. */
    void drain(Consumer<CommandBatch> repeats) {
        for (Rejected next = rejected.poll(); next != null; next = rejected.poll()) {
            Scope narrower = next.narrower();
            (narrower == null
                            ? List.of(next.batch().withScriptText())
                            : next.batch().split(narrower))
                    .forEach(repeats);
        }
    }
}
