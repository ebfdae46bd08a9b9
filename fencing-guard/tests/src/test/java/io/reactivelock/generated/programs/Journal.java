package io.reactivelock.generated.programs;

import java.util.HashSet;
import java.util.Set;

/** The events that the work of one run has seen. */
final class Journal {
    private final Set<Integer> confirmed = new HashSet<>(Set.of(Ledger.ANCHOR));
    private int numbers;
    private boolean confirmedLate;
    private boolean strayWrite;
    private boolean mistake;
    private boolean workSucceeded;

    synchronized int nextNumber() {
        return ++numbers;
    }

    /** Notes a write that reported success, and whether it had started after the next holder's read. */
    synchronized void noteConfirmed(int number, boolean late) {
        confirmed.add(number);
        confirmedLate |= late;
    }

    /** Notes a write that started after the end of the work. */
    synchronized void noteStrayWrite() {
        strayWrite = true;
    }

    /** Notes a bad statement or a forbidden call. The guard may roll back then, even if the work drops the error. */
    synchronized void noteMistake() {
        mistake = true;
    }

    synchronized void noteWorkSucceeded() {
        workSucceeded = true;
    }

    synchronized Set<Integer> confirmed() {
        return Set.copyOf(confirmed);
    }

    synchronized boolean hasConfirmedLate() {
        return confirmedLate;
    }

    synchronized boolean hasStrayWrite() {
        return strayWrite;
    }

    synchronized boolean hasWorkSucceeded() {
        return workSucceeded;
    }

    /** Tells whether the work gave the guard no reason to roll back. */
    synchronized boolean deservesCommit() {
        return workSucceeded && !mistake;
    }
}
