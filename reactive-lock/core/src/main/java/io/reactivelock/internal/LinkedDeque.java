package io.reactivelock.internal;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A queue from which any element can be removed in constant time, by its node. Not thread-safe. */
final class LinkedDeque<E> {
    private @Nullable Node<E> first;
    private @Nullable Node<E> last;
    private int size;

    static final class Node<E> {
        private final E element;
        private @Nullable Node<E> previous;
        private @Nullable Node<E> next;

        private Node(E element) {
            this.element = element;
        }
    }

    Node<E> add(E element) {
        Node<E> node = new Node<>(element);
        node.previous = last;
        if (last == null) {
            first = node;
        } else {
            last.next = node;
        }
        last = node;
        size++;
        return node;
    }

    /** Removes a node, which must be in this queue. */
    void remove(Node<E> node) {
        if (node.previous == null) {
            first = node.next;
        } else {
            node.previous.next = node.next;
        }
        if (node.next == null) {
            last = node.previous;
        } else {
            node.next.previous = node.previous;
        }
        // A removed node in an old heap generation must not keep its young neighbours alive.
        node.previous = null;
        node.next = null;
        size--;
    }

    @Nullable
    E first() {
        return first == null ? null : first.element;
    }

    int size() {
        return size;
    }

    List<E> copy() {
        List<E> all = new ArrayList<>(size);
        for (Node<E> node = first; node != null; node = node.next) {
            all.add(node.element);
        }
        return all;
    }
}
