package io.reactivelock.redis;

import io.lettuce.core.RedisChannelHandler;
import io.lettuce.core.RedisConnectionStateListener;
import io.lettuce.core.api.StatefulConnection;
import io.lettuce.core.api.StatefulRedisConnection;
import io.reactivelock.shared.internal.Futures;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * Sends the WAITs of one connection, one at a time, because a WAIT blocks all later commands. A WAIT covers every
 * earlier write of the connection, so the grants that arrive during one WAIT share the next.
 */
final class ReplicaWaits implements RedisConnectionStateListener {
    final StatefulConnection<String, String> connection;
    private final int replicas;
    private final Duration timeout;

    /** Counts the disconnects. */
    private final AtomicLong disconnects = new AtomicLong();

    /** Guarded by this. */
    private boolean inFlight;

    /** Guarded by this. The result of the next WAIT; null if no grant needs one. */
    private @Nullable CompletableFuture<Long> next;

    ReplicaWaits(StatefulConnection<String, String> connection, int replicas, Duration timeout) {
        this.connection = connection;
        this.replicas = replicas;
        this.timeout = timeout;
    }

    long disconnects() {
        return disconnects.get();
    }

    @Override
    public void onRedisDisconnected(RedisChannelHandler<?, ?> broken) {
        disconnects.incrementAndGet();
    }

    /** Emits how many replicas have all writes so far. A cancellation does not cancel the shared WAIT. */
    Mono<Long> acknowledged() {
        return Futures.observe(this::join);
    }

    private CompletableFuture<Long> join() {
        CompletableFuture<Long> answer;
        boolean first;
        synchronized (this) {
            answer = next == null ? new CompletableFuture<>() : next;
            next = answer;
            first = !inFlight;
            inFlight = true;
        }
        if (first) {
            sendNext();
        }
        return answer;
    }

    private void sendNext() {
        CompletableFuture<Long> answer;
        synchronized (this) {
            answer = next;
            next = null;
            inFlight = answer != null;
        }
        if (answer != null) {
            send().whenComplete((count, error) -> {
                // Complete first, so that the release of an unconfirmed grant is not stuck behind the next WAIT.
                if (error == null) {
                    answer.complete(count);
                } else {
                    answer.completeExceptionally(error);
                }
                sendNext();
            });
        }
    }

    @SuppressWarnings("CatchingUnchecked") // even after an Error of the driver, the grants need an answer
    private CompletionStage<Long> send() {
        try {
            StatefulRedisConnection<String, String> master = (StatefulRedisConnection<String, String>) connection;
            return master.async().waitForReplication(replicas, timeout.toMillis());
        } catch (Throwable refused) {
            return CompletableFuture.failedStage(refused);
        }
    }
}
