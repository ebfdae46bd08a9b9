package io.reactivelock.speed.consensus;

import io.reactivelock.speed.subject.MeasuredLock;

/** A lock implementation measured on etcd or ZooKeeper. */
interface ConsensusSubject {
    /** Returns the column heading. */
    String title();

    /** Opens a client with its own connection. */
    MeasuredLock open(String server);
}
