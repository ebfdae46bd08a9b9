package io.reactivelock.sql.internal.drivers;

import java.util.AbstractQueue;
import java.util.Iterator;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/** Lets several threads use a queue that was made for one producer and one consumer. It keeps that queue's capacity. */
final class SynchronizedQueue<T> extends AbstractQueue<T> {
    private final Queue<T> queue;

    SynchronizedQueue(Queue<T> queue) {
        this.queue = queue;
    }

    @Override
    public synchronized boolean offer(T element) {
        return queue.offer(element);
    }

    @Override
    public synchronized @Nullable T poll() {
        return queue.poll();
    }

    @Override
    public synchronized @Nullable T peek() {
        return queue.peek();
    }

    @Override
    public synchronized int size() {
        return queue.size();
    }

    @Override
    public Iterator<T> iterator() {
        return queue.iterator();
    }
}
