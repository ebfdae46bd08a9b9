package io.reactivelock.speed.instructions;

import io.reactivelock.speed.database.DatabaseLock;
import io.reactivelock.speed.subject.MeasuredLock;
import reactor.core.publisher.Flux;

/**
 * A program that runs an exact number of uncontended cycles on PostgreSQL while {@code benchmarks/speed/instructions}
 * counts the server's instructions.
 */
public final class CountedCycles {
    static final int NAMES = 256;

    private CountedCycles() {}

    /**
     * Runs the cycles.
     *
     * @param args the server's URL, a {@link DatabaseLock}, and the number of cycles
     */
    public static void main(String[] args) {
        try (MeasuredLock locks = DatabaseLock.valueOf(args[1]).open(args[0])) {
            locks.cycle("warm-up").block();
            run(locks, Integer.parseInt(args[2]), 1);
        }
    }

    static void run(MeasuredLock locks, int cycles, int inFlight) {
        Flux.range(0, cycles)
                .flatMap(i -> locks.cycle("free:" + i % NAMES), inFlight)
                .blockLast();
    }
}
