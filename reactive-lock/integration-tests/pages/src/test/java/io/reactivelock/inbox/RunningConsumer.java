package io.reactivelock.inbox;

import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.function.BiPredicate;

/** The page's consumer on its own thread. It records the ids of the messages that its inbox has handled. */
final class RunningConsumer {
    /** The id of a marker that bypasses the inbox. Its arrival shows that the consumer has passed earlier messages. */
    private static final String MARKER = "marker";

    private final Queues queues;
    private final String queue;
    private final List<String> handled = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Void> stop = new CompletableFuture<>();
    private final FutureTask<Void> task;
    private volatile boolean marked;

    RunningConsumer(Queues queues, String queue, BiPredicate<String, byte[]> inbox) {
        this.queues = queues;
        this.queue = queue;
        task = new FutureTask<>(() -> {
            queues.consume(queue, (id, body) -> handle(inbox, id, body), stop);
            return null;
        });
        Thread thread = new Thread(task, "consumer of " + queue);
        thread.setDaemon(true);
        thread.start();
    }

    private boolean handle(BiPredicate<String, byte[]> inbox, String id, byte[] body) {
        if (MARKER.equals(id)) {
            marked = true;
            return true;
        }
        boolean committed = inbox.test(id, body);
        handled.add(id);
        return committed;
    }

    void awaitHandled(int count) throws Exception {
        Await.until(count + " messages", () -> task.isDone() || handled.size() >= count);
    }

    /** Waits for this many messages and then for a marker, stops the consumer, and returns all handled ids. */
    List<String> drain(int count) throws Exception {
        awaitHandled(count);
        queues.publish(queue, MARKER, "");
        Await.until("the marker", () -> task.isDone() || marked);
        stop();
        awaitEnd();
        return handled;
    }

    void stop() {
        stop.complete(null);
    }

    /** Throws the consumer's error, if it had one. */
    void awaitEnd() throws Exception {
        task.get(Await.LIMIT.toSeconds(), SECONDS);
    }
}
