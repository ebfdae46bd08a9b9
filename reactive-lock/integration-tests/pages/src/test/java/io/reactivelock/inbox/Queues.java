package io.reactivelock.inbox;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;

/** The queues or topics of one broker, with the page's consumer for them. */
interface Queues {
    int port();

    /** Creates a queue and its dead letters. */
    void create(String queue) throws Exception;

    /** Returns when the broker has the message. The id may be null. */
    void publish(String queue, String id, String body) throws Exception;

    void consume(String queue, BiPredicate<String, byte[]> inbox, CompletableFuture<Void> stop) throws Exception;

    /** Waits for this many dead letters, and returns their bodies. */
    List<String> deadLetters(String queue, int count) throws Exception;
}
