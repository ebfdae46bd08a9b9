package io.reactivelock.generated.connections;

/**
 * A breach of a law.
 *
 * @param kind the symptom, without the details of one sequence
 * @param story the calls with their outcomes, and the evidence
 * @param steps the number of steps up to the symptom
 */
record Finding(Law law, String kind, String story, int steps) {
    enum Law {
        /** Under a valid lease, a program behaves as on the bare driver. */
        TRANSPARENT,
        /** A stale holder commits nothing. */
        CLOSED
    }

    String title() {
        return law + ": " + kind;
    }
}
