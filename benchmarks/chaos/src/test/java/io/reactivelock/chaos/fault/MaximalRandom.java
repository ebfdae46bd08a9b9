package io.reactivelock.chaos.fault;

import java.util.random.RandomGenerator;

/** A random generator that draws the upper end of every range, the first item of every list, and a fixed boolean. */
record MaximalRandom(boolean nextBoolean) implements RandomGenerator {
    @Override
    public long nextLong() {
        return 0;
    }

    @Override
    public long nextLong(long origin, long bound) {
        return bound - 1;
    }

    @Override
    public int nextInt(int origin, int bound) {
        return bound - 1;
    }

    @Override
    public int nextInt(int bound) {
        return 0;
    }
}
