package io.reactivelock.conformance;

import io.reactivelock.LockClient;
import io.reactivelock.fencing.FencingGuardOptions;

/**
 * What a driver builds its application on.
 *
 * @param database has the guard's schema, and the table {@code account (name, balance)}
 * @param locks the fixture closes it
 */
public record Environment(Address database, LockClient locks, FencingGuardOptions options) {
    public static final int POOL_SIZE = 4;
}
