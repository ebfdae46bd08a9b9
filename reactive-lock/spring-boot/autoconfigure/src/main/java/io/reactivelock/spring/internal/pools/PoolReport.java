package io.reactivelock.spring.internal.pools;

import java.util.List;

/** The list of the application's pools, for code that must also load without a guard on the class path. */
public interface PoolReport {
    /** One pool, and the reason if its writes are not checked. */
    record Line(String name, PoolState state, String explanation) {}

    /** A locked method whose writes no pool checks, with the reason and the remedy. */
    record UnfencedMethod(String name, String explanation) {}

    List<Line> lines();

    default List<UnfencedMethod> unfencedMethods() {
        return List.of();
    }
}
