package io.reactivelock.zookeeper;

import io.reactivelock.zookeeper.Requests.Created;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.OpResult;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * Combines concurrent deletions and new containers of different locks in one transaction. A write is sent at once while
 * few requests are in flight. Otherwise it waits for the next reply, and is sent with the other waiting writes.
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

    /** A write in its two forms: as a request of its own, and as operations of a transaction with their outcome. */
    private record Write<T>(
            Mono<T> alone, List<Op> operations, Function<List<OpResult>, T> outcome, CompletableFuture<T> answer) {
        CompletableFuture<T> sendAlone() {
            return alone.toFuture().whenComplete(this::complete);
        }

        void committed(List<OpResult> results) {
            answer.complete(outcome.apply(results));
        }

        private void complete(@Nullable T value, @Nullable Throwable error) {
            if (error == null) {
                answer.complete(Objects.requireNonNull(value));
            } else {
                answer.completeExceptionally(error);
            }
        }
    }

    /** Creates a container and its first node atomically. */
    Mono<Created> createNodeIn(String container, String prefix) {
        List<Op> operations = requests.containerWithNode(container, prefix);
        Function<List<OpResult>, Created> outcome = results -> Requests.firstNode(container, results);
        return write(container, requests.multi(operations).map(outcome), operations, outcome);
    }

    Mono<Boolean> delete(String container, String path) {
        Op deletion = Op.delete(path, Requests.ANY_VERSION);
        return write(container, requests.delete(path, Requests.ANY_VERSION), List.of(deletion), results -> true);
    }

    private <T> Mono<T> write(
            String container, Mono<T> alone, List<Op> operations, Function<List<OpResult>, T> outcome) {
        return Mono.fromFuture(
                () -> submit(container, new Write<>(alone, operations, outcome, new CompletableFuture<>())), true);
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
        List<Op> operations =
                batch.stream().flatMap(write -> write.operations.stream()).toList();
        return requests.tryCommit(operations).toFuture().whenComplete((committed, error) -> {
            if (error != null) {
                batch.forEach(write -> write.answer.completeExceptionally(error));
            } else if (committed.isPresent()) {
                int from = 0;
                for (Write<?> write : batch) {
                    int to = from + write.operations.size();
                    write.committed(committed.get().subList(from, to));
                    from = to;
                }
            } else {
                batch.forEach(Write::sendAlone);
            }
        });
    }
}
