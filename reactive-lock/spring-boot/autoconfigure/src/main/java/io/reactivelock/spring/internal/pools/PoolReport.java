package io.reactivelock.spring.internal.pools;

import java.util.List;

/** The fencing status of the application's pools, for code that must load without a guard on the class path. */
public interface PoolReport {
    /** One pool, and the reason if its writes are not checked. */
    record Line(String name, PoolState state, String explanation) {}

    /** A locked method whose writes are not fenced, with the reason and the fix. */
    record UnfencedMethod(String name, String explanation) {}

    List<Line> lines();

    default List<UnfencedMethod> unfencedMethods() {
        return List.of();
    }
}
