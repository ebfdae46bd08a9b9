package io.reactivelock.speed.handoff;

import io.reactivelock.speed.subject.MeasuredLock;
import java.util.function.Function;

/**
 * A lock whose hand-offs are timed.
 *
 * @param title the column in the report
 * @param client opens one client on the address of a server
 * @param polls whether a waiter asks at fixed times, so that its pause decides the latency, and its code does not
 */
record Contender(String title, Function<String, MeasuredLock> client, boolean polls) {}
