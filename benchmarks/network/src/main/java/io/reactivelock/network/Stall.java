package io.reactivelock.network;

import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.stream.LongStream;

/** The longest time in which one host has not written one of its counters. This is the measure of liveness. */
record Stall(String host, String counter, Duration length) {

    static final Comparator<Stall> BY_LENGTH = Comparator.comparing(Stall::length);

    /** Returns the longest stall of a host between two moments of the run's monotonic clock. */
    static Stall longest(String host, Collection<Call> calls, long from, long to) {
        List<Call> written = calls.stream()
                .filter(call -> call.outcome() == Outcome.WRITTEN && call.end() - from > 0 && to - call.end() > 0)
                .toList();
        return Service.steadyCounters(host)
                .map(counter -> new Stall(host, counter, longestGap(written, counter, from, to)))
                .max(BY_LENGTH)
                .orElseThrow();
    }

    private static Duration longestGap(List<Call> written, String counter, long from, long to) {
        LongStream ends =
                written.stream().filter(call -> call.counter().equals(counter)).mapToLong(call -> call.end() - from);
        long previous = 0;
        long longest = 0;
        for (long end :
                LongStream.concat(ends, LongStream.of(to - from)).sorted().toArray()) {
            longest = Math.max(longest, end - previous);
            previous = end;
        }
        return Duration.ofNanos(longest);
    }

    @Override
    public String toString() {
        return length.toSeconds() + " s (" + counter + " on " + host + ")";
    }
}
