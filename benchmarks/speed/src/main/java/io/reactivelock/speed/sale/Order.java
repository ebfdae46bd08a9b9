package io.reactivelock.speed.sale;

import io.reactivelock.LockRequest;
import io.reactivelock.speed.subject.Subject;

/**
 * The input of one sale.
 *
 * @param item the ID of the row whose stock the sale changes
 * @param lockId the number in the lock name: the item's ID, or a number that no other sale uses
 */
record Order(int item, long lockId) {
    /** Returns an order that takes the item's own lock. */
    static Order of(int item) {
        return new Order(item, item);
    }

    /** Returns the same order with the other lock of a sale under two locks. Its name comes first. */
    Order otherLock() {
        return new Order(item, -lockId);
    }

    boolean hasNewName() {
        return lockId != item;
    }

    String lockName() {
        return "item:" + lockId;
    }

    LockRequest request() {
        return LockRequest.of(lockName()).leaseTime(Subject.LEASE_TIME).waitTime(Subject.WAIT_TIME);
    }
}
