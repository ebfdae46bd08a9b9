package io.reactivelock.sql.internal.drivers;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import reactor.util.Loggers;

/** A part of a driver that a wrapper or another version can hide, and the protection that is lost with it. */
enum HiddenPart {
    SOCKET(
            "its socket",
            "after a network outage, an abandoned statement can still arrive, and keep a lock for one lease time"),
    INTERRUPT("its cancel request", "an abandoned statement keeps its row locks until it ends by itself"),
    SESSION_ID("the id of its session", "an abandoned statement can keep its row locks until it ends by itself"),
    REQUEST_QUEUE("the request queue of r2dbc-mysql", "a statement may hang when two threads use one connection"),
    FORCED_CLOSE("its forced close", "a connection to a silent server keeps its place in the pool until TCP gives up"),
    TRANSACTION_REPLAY(
            "its option transactionReplay", "you must keep that option off yourself, or a write can run twice");

    private static final Set<String> WARNED = ConcurrentHashMap.newKeySet();

    private final String part;
    private final String effect;

    HiddenPart(String part, String effect) {
        this.part = part;
        this.effect = effect;
    }

    /** Warns once for each class of an object that hides this part. */
    void warnOnce(Object owner) {
        String type = owner.getClass().getName();
        if (WARNED.add(name() + " " + type)) {
            Loggers.getLogger(HiddenPart.class)
                    .warn(
                            "{} hides {}, so {}. Remove a wrapper, or let it implement Wrapped. Otherwise use"
                                    + " the version of the driver that this library depends on.",
                            type,
                            part,
                            effect);
        }
    }
}
