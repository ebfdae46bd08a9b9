package io.reactivelock.zookeeper;

import io.reactivelock.zookeeper.Requests.Created;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.OpResult;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * Combines concurrent writes to different locks in one transaction. A write is sent at once while few requests are in
 * flight. Otherwise it waits for the next reply, and is sent with the other waiting writes.
 *
 * <p>A batch has at most one write per lock, because its nodes share a token. If the servers reject one write, the
 * batch has no effect, and each write is sent again alone. If the reply is lost, the outcome of each write is unknown.
 */
@SuppressWarnings("FutureReturnValueIgnored") // each write's own future reports the outcome
final class WriteBatcher {
    /** Up to this many concurrent callers never wait for each other. */
    static final int MAX_IN_FLIGHT = 4;

    /** Keeps a request well below the server's size limit, even with the longest lock names. */
    static final int MAX_WRITES = 64;

    private final Requests requests;

    /** By container, oldest first. Guarded by this, like the count below. */
    private final Map<String, Write<?>> waiting = new LinkedHashMap<>();

    private int inFlight;

    WriteBatcher(Requests requests) {
        this.requests = requests;
    }

    /** A write in its two forms: as a request of its own, and as part of a transaction. */
    private record Write<T>(
            Mono<T> alone, Function<Transaction, Function<List<OpResult>, T>> together, CompletableFuture<T> answer) {
        CompletableFuture<T> sendAlone() {
            return alone.toFuture().whenComplete(this::complete);
        }

        Consumer<List<OpResult>> addTo(Transaction transaction) {
            Function<List<OpResult>, T> outcome = together.apply(transaction);
            return results -> answer.complete(outcome.apply(results));
        }

        private void complete(@Nullable T value, @Nullable Throwable error) {
            if (error == null) {
                answer.complete(Objects.requireNonNull(value));
            } else {
                answer.completeExceptionally(error);
            }
        }
    }

    /** Creates a sequential node. The container should exist, because a failure delays the whole batch. */
    Mono<Created> createNode(String container, String prefix) {
        Mono<Created> alone = requests.create(prefix, "", CreateMode.EPHEMERAL_SEQUENTIAL);
        return write(container, alone, batch -> batch.createNode(container, prefix));
    }

    /** Creates a container and its first node atomically. */
    Mono<Created> createNodeIn(String container, String prefix) {
        return write(
                container, requests.createNodeIn(container, prefix), batch -> batch.createNodeIn(container, prefix));
    }

    Mono<Boolean> delete(String container, String path) {
        return write(container, requests.delete(path, Requests.ANY_VERSION), batch -> batch.delete(path));
    }

    private <T> Mono<T> write(
            String container, Mono<T> alone, Function<Transaction, Function<List<OpResult>, T>> together) {
        return Mono.fromFuture(() -> submit(container, new Write<>(alone, together, new CompletableFuture<>())), true);
    }

    /** Sends the container's waiting write, so that an attempt does not find a lock held that was just released. */
    void flush(String container) {
        send(takeIfWaiting(container));
    }

    /** Sends outside the monitor, because a closed handle runs callbacks on the calling thread. */
    private <T> CompletableFuture<T> submit(String container, Write<T> write) {
        List<Write<?>> earlier;
        List<Write<?>> due;
        synchronized (this) {
            earlier = takeIfWaiting(container);
            waiting.put(container, write);
            due = takeIfDue();
        }
        send(earlier);
        send(due);
        return write.answer;
    }

    private void onReply() {
        List<Write<?>> due;
        synchronized (this) {
            inFlight--;
            due = takeIfDue();
        }
        send(due);
    }

    private synchronized List<Write<?>> takeIfWaiting(String container) {
        return waiting.containsKey(container) ? take() : List.of();
    }

    private List<Write<?>> takeIfDue() {
        return waiting.size() >= (inFlight < MAX_IN_FLIGHT ? 1 : MAX_WRITES) ? take() : List.of();
    }

    private List<Write<?>> take() {
        List<Write<?>> batch = List.copyOf(waiting.values());
        waiting.clear();
        inFlight++;
        return batch;
    }

    private void send(List<Write<?>> batch) {
        if (!batch.isEmpty()) {
            CompletableFuture<?> reply = batch.size() == 1 ? batch.get(0).sendAlone() : sendTogether(batch);
            reply.whenComplete((value, error) -> onReply());
        }
    }

    private CompletableFuture<?> sendTogether(List<Write<?>> batch) {
        Transaction transaction = requests.transaction();
        List<Consumer<List<OpResult>>> receivers =
                batch.stream().map(write -> write.addTo(transaction)).toList();
        return requests.tryCommit(transaction).toFuture().whenComplete((committed, error) -> {
            if (error != null) {
                batch.forEach(write -> write.answer.completeExceptionally(error));
            } else if (committed.isPresent()) {
                receivers.forEach(receiver -> receiver.accept(committed.get()));
            } else {
                batch.forEach(Write::sendAlone);
            }
        });
    }
}
