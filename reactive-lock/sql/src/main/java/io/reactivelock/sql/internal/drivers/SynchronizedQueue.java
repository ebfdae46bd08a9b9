package io.reactivelock.sql.internal.drivers;

import java.util.AbstractQueue;
import java.util.Iterator;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Makes a single-producer, single-consumer queue safe for several threads, except for iteration. It keeps that queue's
 * contents and capacity. {@link MySqlDrivers#repairQueue} puts it around the request queue of r2dbc-mysql 1.4.3, which
 * can otherwise lose a request.
 */
final class SynchronizedQueue<T> extends AbstractQueue<T> {
    private final Queue<T> delegate;

    SynchronizedQueue(Queue<T> delegate) {
        this.delegate = delegate;
    }

    @Override
    public synchronized boolean offer(T element) {
        return delegate.offer(element);
    }

    @Override
    public synchronized @Nullable T poll() {
        return delegate.poll();
    }

    @Override
    public synchronized @Nullable T peek() {
        return delegate.peek();
    }

    @Override
    public synchronized int size() {
        return delegate.size();
    }

    @Override
    public Iterator<T> iterator() {
        return delegate.iterator();
    }
}
