package io.reactivelock.network;

/**
 * One increment, as the run has seen it.
 *
 * @param end the run's monotonic time at the end of the call, in nanoseconds
 */
record Call(String id, String counter, Outcome outcome, long end) {

    boolean isGuarded() {
        return !counter.startsWith(Service.UNGUARDED.name());
    }
}
